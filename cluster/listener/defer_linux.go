package listener

import (
	"net"
	"syscall"
)

const deferSeconds = 3

// DeferAccept leaves a connection with the kernel until its first byte arrives, for some seconds at most. Silent clients that
// connect again as soon as they are closed then cannot keep the server busy. A socket that refuses the option works without it.
func DeferAccept(l *net.TCPListener) {
	if raw, err := l.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_DEFER_ACCEPT, deferSeconds)
		})
	}
}
