// Package firstheap postpones the first garbage collection of a program that imports it, unless GOGC is set. The initialisers of other
// packages would otherwise cause two, which take a tenth of a short command.
//
// It must import nothing but the standard library, so that it is initialised before most of them.
package firstheap

import (
	"os"
	"runtime/debug"
)

// percent is of the runtime's least heap, 4 MiB.
const percent = 1600

func init() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(percent)
	}
}
