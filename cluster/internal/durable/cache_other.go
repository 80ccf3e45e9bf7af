//go:build !linux

package durable

// DropCached does nothing: only Linux needs it.
func DropCached(string) {}
