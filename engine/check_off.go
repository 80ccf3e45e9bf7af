//go:build !invariants

package engine

type checks struct{}

// run does nothing in a normal build.
func (*checks) run(*Shard) {}
