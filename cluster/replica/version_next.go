//go:build nextrelease

package replica

// This build stands for the next release in the tests of an upgrade: it knows one more version of the cluster.
func init() { behaviours = append(behaviours, behaviours[len(behaviours)-1]) }
