// Package packages tests the ways to install the command that docs/install.md describes.
// All but one of its tests are in the release check.
package packages
