//go:build !amd64 || noasm

package kernel

func extractField(dst, low, high []uint64, f *Field) { extractFieldGo(dst, low, high, f) }

func repeatRuns(dst, values, ends []uint64, width int) { repeatRunsGo(dst, values, ends, width) }
