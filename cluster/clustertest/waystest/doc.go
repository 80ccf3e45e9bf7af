// Package waystest sends the same random history of a shop through every way in, with default options, and expects the same base from
// each. docs/reference/ways-in.md has the rules.
package waystest
