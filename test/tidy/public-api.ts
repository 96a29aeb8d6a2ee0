/**
 * Uses the compiler to list the public API of a module, and to find its undocumented parts.
 */

import { join } from 'node:path';
import ts from 'typescript';
import { root } from '../support/sources.ts';

interface Export {
  readonly name: string;
  readonly symbol: ts.Symbol;
}

/** The exports of one module, with the type checker that resolves them. */
export interface PublicModule {
  readonly checker: ts.TypeChecker;
  readonly exports: readonly Export[];
}

/** Creates one program for all modules at `paths`, which are relative to the project root. */
export function programOf(paths: readonly string[]): ts.Program {
  const config = ts.readConfigFile(join(root, 'tsconfig.json'), ts.sys.readFile);
  const { options } = ts.parseJsonConfigFileContent(config.config, ts.sys, root);
  const files = paths.map((path) => join(root, path));
  return ts.createProgram(files, { ...options, noEmit: true });
}

/** Reads one module of the program. */
export function readModule(program: ts.Program, path: string): PublicModule {
  const checker = program.getTypeChecker();
  const source = program.getSourceFile(join(root, path));
  const module = source === undefined ? undefined : checker.getSymbolAtLocation(source);
  if (module === undefined) return { checker, exports: [] };
  const exports = checker
    .getExportsOfModule(module)
    .map((symbol) => ({ name: symbol.name, symbol: target(checker, symbol) }))
    .sort((one, other) => (one.name < other.name ? -1 : 1));
  return { checker, exports };
}

/** One line for each export, and one below it for each member that users see. */
export function describeModule({ checker, exports }: PublicModule): string {
  return exports
    .flatMap(({ name, symbol }) => [
      headline(checker, name, symbol),
      ...membersOf(symbol).map((member) => `  ${signature(checker, member)}`),
    ])
    .map((line) => `${line}\n`)
    .join('');
}

/** The exports, and the members of options and of `status()`, that have no doc comment. */
export function undocumented({ checker, exports }: PublicModule): readonly string[] {
  return exports.flatMap(({ name, symbol }) => [
    ...(hasWords(checker, symbol) ? [] : [name]),
    ...(filledIn.test(name) || ofStatus.test(name) ? membersOf(symbol) : [])
      .filter((member) => !hasWords(checker, member))
      .map((member) => `${name}.${member.name}`),
  ]);
}

/**
 * The optional members of option types that do not accept `undefined`. With TypeScript's
 * `exactOptionalPropertyTypes`, users could not pass on a value that may be undefined.
 */
export function refusingUndefined({ exports }: PublicModule): readonly string[] {
  return exports
    .filter(({ name }) => filledIn.test(name))
    .flatMap(({ name, symbol }) => {
      return membersOf(symbol)
        .filter((member) => member.flags & ts.SymbolFlags.Optional && !takesUndefined(member))
        .map((member) => `${name}.${member.name}`);
    });
}

/** Matches the names of the interfaces that users pass as options. */
const filledIn = /(Options|Limits|Address|Server|NamedLock|HistoryModel)$/;

const ofStatus = /(Status|OptionDifference)$/;

function takesUndefined(member: ts.Symbol): boolean {
  const declaration = member.declarations?.[0];
  if (declaration === undefined || !ts.isPropertySignature(declaration)) return false;
  const { type } = declaration;
  const types = type !== undefined && ts.isUnionTypeNode(type) ? type.types : [type];
  return types.some((each) => each?.kind === ts.SyntaxKind.UndefinedKeyword);
}

function target(checker: ts.TypeChecker, symbol: ts.Symbol): ts.Symbol {
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
}

function headline(checker: ts.TypeChecker, name: string, symbol: ts.Symbol): string {
  if (symbol.flags & ts.SymbolFlags.Class) return `class ${name}`;
  if (symbol.flags & ts.SymbolFlags.Interface) return `interface ${name}`;
  const declaration = symbol.declarations?.[0];
  if (declaration !== undefined && ts.isTypeAliasDeclaration(declaration)) {
    return `type ${name} = ${printed(declaration.type)}`;
  }
  return `${name}: ${typeText(checker, symbol)}`;
}

/** The public members that are declared here, not those inherited from elsewhere. */
function membersOf(symbol: ts.Symbol): readonly ts.Symbol[] {
  return [...(symbol.members?.values() ?? [])]
    .filter((member) => {
      const declaration = member.declarations?.[0];
      return declaration !== undefined && isShown(declaration);
    })
    .sort((one, other) => (printable(one) < printable(other) ? -1 : 1));
}

function isShown(declaration: ts.Declaration): boolean {
  if (ts.isTypeParameterDeclaration(declaration) || ts.isConstructorDeclaration(declaration)) {
    return false;
  }
  if (ts.getJSDocTags(declaration).some(({ tagName }) => tagName.text === 'internal')) return false;
  const name = ts.getNameOfDeclaration(declaration);
  if (name !== undefined && ts.isPrivateIdentifier(name)) return false;
  return (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Private) === 0;
}

function signature(checker: ts.TypeChecker, member: ts.Symbol): string {
  const declaration = member.declarations?.[0];
  const optional = member.flags & ts.SymbolFlags.Optional ? '?' : '';
  const declared =
    declaration !== undefined &&
    (ts.isPropertySignature(declaration) || ts.isPropertyDeclaration(declaration))
      ? declaration.type
      : undefined;
  const type = declared === undefined ? typeText(checker, member) : printed(declared);
  return `${printable(member)}${optional}: ${type}`;
}

function typeText(checker: ts.TypeChecker, symbol: ts.Symbol): string {
  const { NoTruncation, UseSingleQuotesForStringLiteralType } = ts.TypeFormatFlags;
  const flags = NoTruncation | UseSingleQuotesForStringLiteralType;
  return checker.typeToString(checker.getTypeOfSymbol(symbol), undefined, flags);
}

/** A type as it is written, on one line and without its comments. */
function printed(type: ts.TypeNode): string {
  const text = ts
    .createPrinter({ removeComments: true })
    .printNode(ts.EmitHint.Unspecified, type, type.getSourceFile());
  return text.replace(/\s+/g, ' ');
}

/** Removes the internal ID that the compiler appends to the names of well-known symbols. */
function printable(member: ts.Symbol): string {
  return member.name.replace(/^__@(\w+?)@\d+$/, '[Symbol.$1]');
}

function hasWords(checker: ts.TypeChecker, symbol: ts.Symbol): boolean {
  return symbol.getDocumentationComment(checker).length > 0;
}
