// Package fastpaths measures what each fast path gains on a large base. It has only tests; docs/contributing/differential.md says how
// to load the base and run them.
package fastpaths
