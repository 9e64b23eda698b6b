// Package packages tests the ways to install the command that docs/install.md describes.
// Its tests are in the soak.
package packages
