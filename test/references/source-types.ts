/** Reads types and their comments from the source, through the TypeScript compiler. `tsconfig.json` lists the entry files. */
import { join } from 'node:path'
import {
  API,
  type Checker,
  SymbolFlags,
  type Type,
  type Symbol as TypeSymbol,
} from 'typescript/unstable/sync'
import { ROOT } from '../tidy/sources.ts'

const CONFIG = join(ROOT, 'test/references/tsconfig.json')

export type Property = {
  readonly name: string
  readonly type: Type
  readonly isOptional: boolean
  readonly comment: string | undefined
}

export type SourceTypes = {
  readonly checker: Checker
  /** Returns an exported type, or the type of an exported value. Throws if there is none. */
  findExport(file: string, name: string): Type
  /** Follows a path of property names. Throws if one is missing. */
  findProperty(type: Type, ...path: readonly string[]): Type
  listProperties(type: Type): readonly Property[]
  /** Returns the doc comment on one line, or undefined if there is none. */
  readComment(symbol: TypeSymbol | undefined): string | undefined
}

/** Joins the lines of a comment, and drops what refers to source files and constants, which users cannot see. */
const forUsers = (comment: string): string =>
  comment
    .replace(/\s+/g, ' ')
    .replace(/ \([\w/-]+\.ts\)/g, '')
    .trim()
    .split(/(?<=\.) (?=[A-Z`])/)
    .filter(sentence => !/\.ts\b|[A-Z]_(?:MAX|DEFAULT)\b/.test(sentence))
    .join(' ')

/** The compiler runs in a child process until `use` returns. */
export const withSourceTypes = <Result>(use: (types: SourceTypes) => Result): Result => {
  const api = new API({ cwd: ROOT })
  try {
    const { checker, program } = api.updateSnapshot({ openProjects: [CONFIG] }).getProject(CONFIG)!
    const readComment: SourceTypes['readComment'] = symbol =>
      forUsers(symbol?.getDocumentationComment(checker) ?? '') || undefined
    return use({
      checker,
      readComment,
      findExport(file, name) {
        const module = checker.getSymbolAtLocation(program.getSourceFile(join(ROOT, file))!)!
        const symbol = checker.getMemberInModuleExports(module, name)
        if (symbol === undefined) throw new Error(`${file} does not export ${name}`)
        const isType = (symbol.flags & SymbolFlags.TypeAlias) !== 0
        return isType ? checker.getDeclaredTypeOfSymbol(symbol) : checker.getTypeOfSymbol(symbol)!
      },
      findProperty: (type, ...path) =>
        path.reduce((outer, name) => {
          const symbol = checker.getPropertyOfType(outer, name)
          if (symbol === undefined) throw new Error(`${checker.typeToString(outer)} has no property ${name}`)
          return checker.getTypeOfSymbol(symbol)!
        }, type),
      listProperties: type =>
        checker.getPropertiesOfType(type).map(symbol => ({
          name: symbol.name,
          type: checker.getTypeOfSymbol(symbol)!,
          isOptional: (symbol.flags & SymbolFlags.Optional) !== 0,
          comment: readComment(symbol),
        })),
    })
  } finally {
    api.close()
  }
}
