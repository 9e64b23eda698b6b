// Finds the holdfast command.

import { accessSync, chmodSync, constants, realpathSync, statSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, isAbsolute, join } from "node:path";

import { attempt } from "./attempt";
import { UnavailableError } from "./errors";
import { pathsInNextBuild } from "./next";

const system = `${process.platform}-${process.arch}`;
const extension = process.platform === "win32" ? ".exe" : "";
const systemPackage = `holdfast-${system}`;
const fileName = `holdfast${extension}`;

export function findCommand(): string {
  const given = process.env.HOLDFAST_COMMAND?.trim();
  const found = given || attempt(besideThisFile) || attempt(besideTheProgram) || attempt(besideTheInstalledClient) || inNextBuild() || onPath();
  if (found) return found;
  throw new UnavailableError(
    `the holdfast command was not found in HOLDFAST_COMMAND, in the package ${systemPackage}, or on PATH; install that package, ` +
      `and keep node_modules/${systemPackage} beside a bundle, or set HOLDFAST_COMMAND to the command's path`,
    "no_agent",
  );
}

// In a bundle, __filename is missing or names a file of the program.
function besideThisFile(): string {
  return installedFor(__filename);
}

function besideTheProgram(): string {
  return installedFor(realpathSync(process.argv[1]));
}

// pnpm shows a package's dependencies only to that package.
function besideTheInstalledClient(): string {
  return installedFor(createRequire(realpathSync(process.argv[1])).resolve("holdfast"));
}

function installedFor(importer: string): string {
  return runnable(createRequire(importer).resolve(`${systemPackage}/bin/${fileName}`));
}

// Other programs must not run a file from whatever folder they were started in.
function inNextBuild(): string | undefined {
  if (!process.env.NEXT_RUNTIME) return undefined;
  return pathsInNextBuild.map((path) => attempt(() => runnable(path(system, extension)))).find((found) => found);
}

function runnable(path: string): string {
  if (!attempt(() => executable(path))) chmodSync(path, 0o755); // Some installers and archives drop the mode.
  return executable(path);
}

function onPath(): string | undefined {
  // In a worker thread on Windows, the case of a variable's name matters.
  const folders = (process.env.PATH ?? process.env.Path ?? "").split(delimiter).filter((folder) => isAbsolute(folder));
  // In an npm script, this folder has the client's own launcher, which needs the package that was not found.
  const others = folders.filter((folder) => !folder.endsWith(join("node_modules", ".bin")));
  return others.map((folder) => join(folder, fileName)).find((path) => attempt(() => executable(path)));
}

function executable(path: string): string {
  accessSync(path, constants.X_OK);
  if (!statSync(path).isFile()) throw new Error(`${path} is not a file`);
  return path;
}
