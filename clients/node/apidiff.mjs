// Prints the incompatible changes between the declarations of two versions, and fails if there are any.
//
//   node apidiff.mjs OLD_DIST NEW_DIST
//
// Assignability alone would not do, because it allows the removal of an option or a parameter.

import { resolve, sep } from "node:path";
import { fileURLToPath } from "node:url";

import ts from "typescript";

const folders = process.argv.slice(2).map((folder) => resolve(folder) + sep);
const entries = folders.map((folder) => `${folder}index.d.ts`);
const typeRoots = [fileURLToPath(new URL("node_modules/@types", import.meta.url))];
const program = ts.createProgram(entries, { strict: true, lib: ["lib.es2022.d.ts"], types: ["node"], typeRoots });
const checker = program.getTypeChecker();

/** @type {(symbols: ts.Symbol[]) => Map<string, ts.Symbol>} */
const byName = (symbols) => new Map(symbols.map((symbol) => [symbol.name.replace(/^__@(\w+)@\d+$/, "[$1]"), symbol]));

/** @type {(type: ts.Type) => ts.Type[]} */
const alternatives = (type) => (type.isUnion() ? type.types : [type]);

/** @type {(symbol: ts.Symbol | undefined) => boolean} */
const isOurs = (symbol) =>
  !!symbol?.declarations?.some((node) => folders.some((folder) => resolve(node.getSourceFile().fileName).startsWith(folder)));

/** @type {(symbol: ts.Symbol) => boolean} */
const isOptional = (symbol) =>
  ts.isParameter(symbol.valueDeclaration)
    ? checker.isOptionalParameter(symbol.valueDeclaration) || !!symbol.valueDeclaration.dotDotDotToken
    : !!(symbol.flags & ts.SymbolFlags.Optional);

/**
 * Returns the problems of the candidate that has the fewest.
 * @type {(candidates: string[][]) => string[] | undefined}
 */
const closest = (candidates) => candidates.sort((a, b) => a.length - b.length)[0];

/** The comparisons in progress, which a recursive type meets again. @type {[ts.Type, ts.Type, boolean][]} */
const pending = [];

/**
 * Compares two types of a value that the program gives to the client, or else gets from it.
 * @type {(path: string, old: ts.Type, now: ts.Type, given: boolean) => string[]}
 */
function compare(path, old, now, given) {
  if (old === now || pending.some(([a, b, c]) => a === old && b === now && c === given)) return [];
  pending.push([old, now, given]);
  // Whatever the sender can send must suit one of the receiver's alternatives.
  const problems = alternatives(given ? old : now).flatMap((sent) => {
    const pairs = alternatives(given ? now : old).map((received) => (given ? [sent, received] : [received, sent]));
    const candidates = pairs.map(([a, b]) => compareAlternatives(path, a, b, given)).filter(Boolean);
    return closest(candidates) ?? [`${path}: ${given ? "no longer accepts" : "may now give"} ${checker.typeToString(sent)}`];
  });
  pending.pop();
  return problems;
}

/**
 * Returns undefined if the types are unrelated.
 * @type {(path: string, old: ts.Type, now: ts.Type, given: boolean) => string[] | undefined}
 */
function compareAlternatives(path, old, now, given) {
  if (old.isTypeParameter() && now.isTypeParameter()) return [];
  if ([old, now].every((type) => !type.isTypeParameter() && (type.isIntersection() || isOurs(type.symbol)))) {
    return compareObjects(path, old, now, given);
  }
  if (old.target && old.target === now.target) {
    const after = checker.getTypeArguments(now);
    return old.target.typeParameters?.flatMap((_, i) => compare(path, checker.getTypeArguments(old)[i], after[i], given)) ?? [];
  }
  return (given ? checker.isTypeAssignableTo(old, now) : checker.isTypeAssignableTo(now, old)) ? [] : undefined;
}

/** @type {(path: string, old: ts.Type, now: ts.Type, given: boolean) => string[]} */
function compareObjects(path, old, now, given) {
  const before = byName(old.getProperties());
  const after = byName(now.getProperties());
  const problems = [...before].flatMap(([name, symbol]) =>
    after.has(name) ? compareSymbols(`${path}.${name}`, symbol, after.get(name), given) : [`${path}.${name}: removed`],
  );
  for (const [name, symbol] of after) {
    if (given && !before.has(name) && !isOptional(symbol)) problems.push(`${path}.${name}: is new and required`);
  }
  for (const kind of [ts.SignatureKind.Call, ts.SignatureKind.Construct]) {
    for (const signature of checker.getSignaturesOfType(old, kind)) {
      const overloads = checker.getSignaturesOfType(now, kind).map((other) => compareSignatures(path, signature, other, given));
      problems.push(...(closest(overloads) ?? [`${path}: can no longer be called`]));
    }
  }
  return problems;
}

/** @type {(path: string, old: ts.Symbol, now: ts.Symbol, given: boolean) => string[]} */
function compareSymbols(path, old, now, given) {
  return compare(path, checker.getTypeOfSymbol(old), checker.getTypeOfSymbol(now), given);
}

/** @type {(path: string, old: ts.Signature, now: ts.Signature, given: boolean) => string[]} */
function compareSignatures(path, old, now, given) {
  const problems = old.parameters.flatMap((parameter, i) => {
    const name = `${path}(${parameter.name})`;
    return now.parameters[i] ? compareSymbols(name, parameter, now.parameters[i], !given) : [`${name}: removed`];
  });
  for (const added of now.parameters.slice(old.parameters.length)) {
    if (!given && !isOptional(added)) problems.push(`${path}(${added.name}): is new and required`);
  }
  return [...problems, ...compare(`${path}()`, old.getReturnType(), now.getReturnType(), given)];
}

/** @type {(type: ts.Type) => string[]} */
const ancestors = (type) => type.getBaseTypes()?.flatMap((base) => [base.symbol.name, ...ancestors(base)]) ?? [];

/** @type {(name: string, old: ts.Symbol, now: ts.Symbol | undefined) => string[]} */
function compareExports(name, old, now) {
  const { Value, Type, Class } = ts.SymbolFlags;
  if (!now || [Value & ~Type, Type & ~Value, Class].some((meaning) => old.flags & meaning && !(now.flags & (meaning | Class)))) {
    return [`${name}: removed`];
  }
  const problems = old.flags & Value ? compareSymbols(name, old, now, false) : [];
  const [before, after] = [old, now].map((symbol) => checker.getDeclaredTypeOfSymbol(symbol));
  if (old.flags & Class) {
    const lost = ancestors(before).filter((base) => !ancestors(after).includes(base));
    problems.push(...lost.map((base) => `${name}: is no longer a subclass of ${base}`));
  } else if (old.flags & Type) {
    // The types of its members are compared where it is used, which shows who sends them.
    const members = byName(after.getProperties());
    problems.push(...[...byName(before.getProperties()).keys()].filter((m) => !members.has(m)).map((m) => `${name}.${m}: removed`));
  }
  return problems;
}

const [before, after] = entries.map((entry) => {
  const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(entry)));
  return new Map(exported.map((symbol) => [symbol.name, symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol]));
});
for (const problem of new Set([...before].flatMap(([name, symbol]) => compareExports(name, symbol, after.get(name))))) {
  console.error(problem);
  process.exitCode = 1;
}
