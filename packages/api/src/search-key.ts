/**
 * Returns the form in which texts are compared without regard to case. It composes accents, which macOS stores apart
 * from their letters. It also unifies the two forms of sigma, which depend on the adjacent letters.
 */
export function searchKey(text: string): string {
  return text.toLowerCase().normalize().replaceAll('ς', 'σ')
}
