// Package count counts the elements of a slice, which package slices does not.
package count

// Func returns the number of elements of s that satisfy f.
func Func[E any](s []E, f func(E) bool) (n int) {
	for _, e := range s {
		if f(e) {
			n++
		}
	}
	return n
}
