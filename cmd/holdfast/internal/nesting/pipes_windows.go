package nesting

import "os"

// pipeID finds no pipe, because Windows gives its ends no common ID.
func pipeID(*os.File) string { return noPipe }

func findStalls() stalls { return stalls{} }
