// Istanbul reporter that prints the line coverage of each package. The text reporter would list 1,300 files.
module.exports = class {
  execute(context) {
    const packages = new Map()
    context.getTree('flat').visit(
      {
        onDetail(node) {
          const name = /.*\/packages\/(?:lib\/)?([^/]+)\/src\//.exec(node.getFileCoverage().path)?.[1] ?? 'other'
          const { covered, total } = node.getCoverageSummary().lines
          for (const key of [name, 'total']) {
            const sum = packages.get(key) ?? { covered: 0, total: 0 }
            packages.set(key, { covered: sum.covered + covered, total: sum.total + total })
          }
        }
      },
      context
    )
    const names = [...packages.keys()].filter((name) => name !== 'total').sort()
    const rows = [...names, 'total'].map((name) => {
      const { covered, total } = packages.get(name)
      return `| ${name.padEnd(14)} | ${String(total).padStart(7)} | ${((100 * covered) / total).toFixed(1).padStart(5)} % |`
    })
    const head = ['| package        |   lines | covered |', '| -------------- | ------: | ------: |']
    process.stdout.write(`\n${[...head, ...rows].join('\n')}\n\nDetails: coverage/lcov-report/index.html\n`)
  }
}
