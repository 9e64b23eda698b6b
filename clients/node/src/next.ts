// The standalone build of Next.js copies only the files whose paths its tracers can read from the source.
// They need the plain module path and a template that spells out the folder, and they miss an arrow function.

/* eslint-disable @typescript-eslint/no-require-imports */

import { readdirSync } from "node:fs";

type Path = typeof import("path");

declare const __non_webpack_require__: (name: "path") => Path;

/** Each of these returns a possible path of the command, or throws. */
export const pathsInNextBuild = [besideTheClient, abovePnpmsFolder, inTheProject, inWebpacksOutput, inPnpmsFolder];

function besideTheClient(system: string, extension: string): string {
  return (require("path") as Path).join(__dirname, `../../holdfast-${system}/bin/holdfast${extension}`);
}

// pnpm keeps the client in node_modules/.pnpm/ID/node_modules, and links the other package into the project.
function abovePnpmsFolder(): string {
  return (require("path") as Path).join(__dirname, `../../../../../holdfast-${process.platform}-${process.arch}/bin/holdfast`);
}

// At run time, a bundle's __dirname may not exist.
function inTheProject(system: string, extension: string): string {
  return (require("path") as Path).join(process.cwd(), `node_modules/holdfast-${system}/bin/holdfast${extension}`);
}

// With webpack, the tracer reads the bundle, in which an ordinary require has another name.
function inWebpacksOutput(system: string, extension: string): string {
  return __non_webpack_require__("path").join(process.cwd(), `node_modules/holdfast-${system}/bin/holdfast${extension}`);
}

// Turbopack copies the target of pnpm's link, but not the link. No tracer needs to read this path.
function inPnpmsFolder(system: string, extension: string): string {
  const folder = [process.cwd(), "node_modules", ".pnpm"].join("/");
  const id = readdirSync(folder).find((name) => name.startsWith(`holdfast-${system}@`));
  return [folder, id, "node_modules", `holdfast-${system}`, "bin", `holdfast${extension}`].join("/");
}
