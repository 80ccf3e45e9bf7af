//go:build !linux

package slab

// askHuge does nothing: only Linux takes such wishes.
func askHuge([]byte) {}

func refuseHuge([]byte) {}

func populate([]byte) {}
