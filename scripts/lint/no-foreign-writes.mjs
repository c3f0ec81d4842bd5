// ESLint rule: the objects of libraries are changed by their public methods and options only.
//
// A member that is replaced from outside works until the next release of the library, and fails without a type error.
// Wrap the object in a class that implements its public interface instead.

/** Types of Node and of the language, whose properties are often meant to be set (`process.exitCode`). */
const PLATFORM = /\/node_modules\/(@types\/node|undici-types|typescript)\//

/** Functions that change their first argument. */
const MUTATORS = {
  Object: ['assign', 'defineProperties', 'defineProperty', 'setPrototypeOf'],
  Reflect: ['defineProperty', 'deleteProperty', 'set', 'setPrototypeOf']
}

/** @type {import('eslint').Rule.RuleModule} */
export const noForeignWrites = {
  meta: {
    type: 'problem',
    docs: { description: 'Disallow changing objects whose type is declared by a library' },
    schema: [
      {
        type: 'object',
        properties: {
          /** Members that a library documents as settable, as `Type.member`, with the reason to set them. */
          allow: { type: 'object', additionalProperties: { type: 'string', minLength: 10 } }
        },
        additionalProperties: false
      }
    ],
    messages: {
      write: '{{name}} is declared by a library: wrap the object, or use its public methods and options.',
      cast: 'This cast bypasses the public type of the library object {{name}}.'
    }
  },

  create(context) {
    const [{ allow = {} } = {}] = context.options
    const services = context.sourceCode.parserServices
    const checker = services.program.getTypeChecker()

    /** Reports a write to a member, unless the object is our own instance of a subclass. */
    function checkTarget(target) {
      if (target.type === 'ArrayPattern') target.elements.forEach((element) => element && checkTarget(element))
      if (target.type === 'ObjectPattern') target.properties.forEach((each) => checkTarget(each.value ?? each.argument))
      if (target.type === 'AssignmentPattern') checkTarget(target.left)
      if (target.type === 'RestElement') checkTarget(target.argument)
      if (target.type === 'TSNonNullExpression' || target.type === 'TSAsExpression') checkTarget(target.expression)
      if (target.type !== 'MemberExpression' || isOwnInstance(target.object)) return
      const member = services.getSymbolAtLocation(target.property)
      const name = member && nameOfForeign(member)
      if (name !== undefined && !(name in allow)) context.report({ node: target, messageId: 'write', data: { name } })
    }

    /** @returns `Type.member` if a library declares the member; undefined if not, or if it is a property of Node */
    function nameOfForeign(member) {
      const declaration = member.declarations?.find(isForeign)
      if (declaration === undefined) return undefined
      const isMethod = checker.getTypeOfSymbol(member).getCallSignatures().length > 0
      if (isPlatform(declaration) && !isMethod) return undefined
      const { name } = declaration.parent
      return name === undefined ? member.name : `${name.text}.${member.name}`
    }

    /** @returns the name of a type that a library declares */
    function nameOfForeignType(node) {
      const type = services.getTypeAtLocation(node)
      const symbol = type.aliasSymbol ?? type.getSymbol()
      const isOfLibrary = symbol?.declarations?.some((each) => isForeign(each) && !isPlatform(each)) ?? false
      return isOfLibrary ? symbol.name : undefined
    }

    return {
      AssignmentExpression: ({ left }) => checkTarget(left),
      UpdateExpression: ({ argument }) => checkTarget(argument),
      'UnaryExpression[operator="delete"]': ({ argument }) => checkTarget(argument),

      CallExpression(node) {
        const {
          callee,
          arguments: [target]
        } = node
        if (callee.type !== 'MemberExpression' || target === undefined || isOwnInstance(target)) return
        if (!MUTATORS[callee.object.name]?.includes(callee.property.name)) return
        const name = nameOfForeignType(target)
        if (name !== undefined) context.report({ node, messageId: 'write', data: { name } })
      },

      'TSAsExpression > TSAsExpression.expression[typeAnnotation.type="TSUnknownKeyword"]'(node) {
        const name = nameOfForeignType(node.expression)
        if (name !== undefined) context.report({ node: node.parent, messageId: 'cast', data: { name } })
      }
    }
  }
}

function isOwnInstance({ type }) {
  return type === 'ThisExpression' || type === 'Super' || type === 'ObjectExpression'
}

function isForeign(declaration) {
  return declaration.getSourceFile().fileName.includes('/node_modules/')
}

function isPlatform(declaration) {
  return PLATFORM.test(declaration.getSourceFile().fileName)
}
