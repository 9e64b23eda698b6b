// Package tree finds and signals the processes of a command on Unix. On Linux these
// are all its descendants. Other systems can only address its process group.
package tree
