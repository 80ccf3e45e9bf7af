//go:build !linux

package listener

import "net"

// DeferAccept does nothing: the option is Linux's.
func DeferAccept(*net.TCPListener) {}
