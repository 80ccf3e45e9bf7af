//go:build !amd64 || noasm

package kernel

func wideTake[T Plain, I Integer](_, _ []T, _ []I, _, _ uint32) (done int, signs uint32) { return 0, 0 }

func wideRank[I Integer]([]uint32, []uint64, []I, uint32, uint32) int { return 0 }

func wideMarkChanges[T Integer]([]uint64, []T) bool { return false }

func wideNumberRuns([]uint32, []uint64) int { return 0 }
