package yield

import "syscall"

// toThreads gives the core to a thread that waits for it. Linux often wakes one on a busy core, where it waits for a time slice of 4 ms.
func toThreads() { _, _, _ = syscall.Syscall(syscall.SYS_SCHED_YIELD, 0, 0, 0) }
