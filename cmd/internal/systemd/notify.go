// Package systemd tells a service manager how the process is doing, by the protocol of sd_notify(3). It does not decide when a
// server is ready.
package systemd

import (
	"errors"
	"net"
	"os"
	"strings"
	"time"
)

// The changes of state that a unit of Type=notify reports.
const (
	Ready     = "READY=1"
	Reloading = "RELOADING=1"
	Stopping  = "STOPPING=1"
)

// Status returns the assignment of the line that systemctl status shows.
func Status(text string) string { return "STATUS=" + strings.ReplaceAll(text, "\n", " ") }

// sendWithin bounds the wait for a manager whose queue is full.
const sendWithin = 5 * time.Second

// Manager is the address of a service manager's socket. It is empty for a process that has none.
type Manager string

// FromEnvironment returns the manager that has started the process.
func FromEnvironment() Manager { return Manager(os.Getenv("NOTIFY_SOCKET")) }

// Notify sends assignments as one message. Without a manager it does nothing.
func (m Manager) Notify(assignments ...string) error {
	if m == "" {
		return nil
	}
	conn, err := net.Dial("unixgram", string(m))
	if err != nil {
		return err
	}
	if err = conn.SetWriteDeadline(time.Now().Add(sendWithin)); err == nil {
		_, err = conn.Write([]byte(strings.Join(assignments, "\n")))
	}
	return errors.Join(err, conn.Close())
}
