// The standalone build of Next.js copies only the files whose paths its tracers can read from the source.
// They need the plain module path and a template that spells out the folder, and they miss an arrow function.

/* eslint-disable @typescript-eslint/no-require-imports */

type Path = typeof import("path");

declare const __non_webpack_require__: (name: "path") => Path;

/** Each of these returns a possible path of the command, or throws. */
export const pathsInNextBuild = [besideTheClient, inTheProject, inWebpacksOutput];

function besideTheClient(system: string, extension: string): string {
  return (require("path") as Path).join(__dirname, `../../holdfast-${system}/bin/holdfast${extension}`);
}

// pnpm does not put the two packages side by side.
function inTheProject(system: string, extension: string): string {
  return (require("path") as Path).join(process.cwd(), `node_modules/holdfast-${system}/bin/holdfast${extension}`);
}

// With webpack, the tracer reads the bundle, in which an ordinary require has another name.
function inWebpacksOutput(system: string, extension: string): string {
  return __non_webpack_require__("path").join(process.cwd(), `node_modules/holdfast-${system}/bin/holdfast${extension}`);
}
