// Package splitmix hashes single numbers. The log holds hashes that are made with it, so it must never change.
package splitmix

// Mix is the finalizer of splitmix64. Different numbers have different results.
func Mix(x uint64) uint64 {
	x += 0x9E3779B97F4A7C15
	x = (x ^ x>>30) * 0xBF58476D1CE4E5B9
	x = (x ^ x>>27) * 0x94D049BB133111EB
	return x ^ x>>31
}
