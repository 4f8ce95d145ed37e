/**
 * @typedef {object} Mutant
 * @property {string} id
 * @property {string} bug what the product does with this change
 * @property {string} file a source file, relative to the repository
 * @property {string} from a text that occurs once in the file
 * @property {string} to its replacement
 * @property {string} [survives] why no test shows harm at the client; a comment at the rule says why it stays
 */

/**
 * @typedef {object} MutantSet
 * @property {string} name
 * @property {readonly string[]} tests parts of the paths of test files in the gate, the cheapest first
 * @property {boolean} [needsRoot] its tests are labs, so the set is skipped without root
 * @property {readonly Mutant[]} mutants
 */

export {}
