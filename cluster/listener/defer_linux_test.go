package listener

import (
	"net"
	"testing"
	"time"
)

func TestSilentConnectionsStayWithTheKernel(t *testing.T) {
	socket, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	DeferAccept(socket)
	l, begin := &Listener{Listener: socket}, time.Now()
	dial(t, l, "")
	dial(t, l, "GET /").Close()
	first, err := socket.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	if time.Since(begin) < time.Second && rest(t, first) != "GET /" {
		t.Error("the silent connection came first")
	}
}
