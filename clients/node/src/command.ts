// Finds the holdfast command.

import { accessSync, chmodSync, constants, readFileSync, realpathSync, statSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, dirname, isAbsolute, join } from "node:path";

import { UnavailableError } from "./errors";

const fileName = process.platform === "win32" ? "holdfast.exe" : "holdfast";

export function findCommand(): string {
  const given = process.env.HOLDFAST_COMMAND?.trim();
  const found = given || attempt(besideThisFile) || attempt(besideTheProgram) || onPath();
  if (found) return found;
  throw new UnavailableError(
    `the holdfast command was not found in HOLDFAST_COMMAND, as bin/${fileName} in the package, or on PATH; ` +
      "install the package for this system, or set HOLDFAST_COMMAND to the command's path",
    "no_agent",
  );
}

function attempt(find: () => string | undefined): string | undefined {
  try {
    return find();
  } catch {
    return undefined;
  }
}

// In a bundle, __dirname is missing or names a folder of the program.
function besideThisFile(): string | undefined {
  const root = dirname(__dirname);
  const { name } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { name?: string };
  return name === "holdfast" ? inPackage(root) : undefined;
}

function besideTheProgram(): string {
  return inPackage(dirname(createRequire(realpathSync(process.argv[1])).resolve("holdfast/package.json")));
}

function inPackage(root: string): string {
  const path = join(root, "bin", fileName);
  if (!attempt(() => executable(path))) chmodSync(path, 0o755); // Some installers and archives drop the mode.
  return executable(path);
}

function onPath(): string | undefined {
  const folders = (process.env.PATH ?? "").split(delimiter).filter((folder) => isAbsolute(folder));
  return folders.map((folder) => join(folder, fileName)).find((path) => attempt(() => executable(path)));
}

function executable(path: string): string {
  accessSync(path, constants.X_OK);
  if (!statSync(path).isFile()) throw new Error(`${path} is not a file`);
  return path;
}
