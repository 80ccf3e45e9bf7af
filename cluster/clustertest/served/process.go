// Package served runs a server as a process of its own, for tests and benchmarks.
package served

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"time"
)

// patience is how long a server may take to log what is awaited.
const patience = 3 * time.Minute

// Process is a server that has been started.
type Process struct {
	// URL is set by Serve.
	URL string

	cmd    *exec.Cmd
	exited chan struct{}
	exit   error // valid once exited is closed
	log    logBuffer
}

// Launch starts a command, and does not wait for it to serve. What it logs also goes to the command's own Stderr.
func Launch(cmd *exec.Cmd) (*Process, error) {
	p := &Process{cmd: cmd, exited: make(chan struct{})}
	if cmd.Stderr == nil {
		cmd.Stderr = io.Discard
	}
	cmd.Stderr = io.MultiWriter(&p.log, cmd.Stderr)
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		p.exit = cmd.Wait()
		close(p.exited)
	}()
	return p, nil
}

// announcement is in the line with which a server, or the demo, says that it serves.
var announcement = regexp.MustCompile(`(?:serves|is served at) (https?://[0-9.:]+)`)

// Serve starts a command that serves on loopback, and returns when it does.
func Serve(cmd *exec.Cmd) (*Process, error) {
	p, err := Launch(cmd)
	if err != nil {
		return nil, err
	}
	said, err := p.AwaitLine(announcement)
	if err != nil {
		p.Kill()
		return nil, err
	}
	p.URL = announcement.FindStringSubmatch(said)[1]
	return p, nil
}

// AwaitLine reads on in the log up to a line that matches, and returns what it has read.
func (p *Process) AwaitLine(pattern *regexp.Regexp) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var said strings.Builder
	for {
		// The log is complete before the exit is seen, so this order misses no last line.
		mayLogMore := p.IsRunning() && ctx.Err() == nil
		line := p.log.nextLine()
		said.WriteString(line)
		switch {
		case line != "" && pattern.MatchString(line):
			return said.String(), nil
		case line == "" && !mayLogMore:
			return "", fmt.Errorf("%s has not logged %s, but:\n%s", p.cmd.Path, pattern, &said)
		case line == "":
			time.Sleep(2 * time.Millisecond)
		}
	}
}

// Log returns all that the process has logged.
func (p *Process) Log() string {
	p.log.mu.Lock()
	defer p.log.mu.Unlock()
	return p.log.text.String()
}

// PID returns the id of the process.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Signal sends a signal to the process.
func (p *Process) Signal(s os.Signal) error { return p.cmd.Process.Signal(s) }

// Exited is closed when the process has ended.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// IsRunning says whether the process has yet to end.
func (p *Process) IsRunning() bool {
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

// Wait returns how the process has ended. It can be called repeatedly.
func (p *Process) Wait() error {
	<-p.exited
	return p.exit
}

// Kill is kill -9. It returns when the process has ended.
func (p *Process) Kill() {
	_ = p.cmd.Process.Kill() // it may have ended already
	<-p.exited
}

// logBuffer keeps a log, so that the process never waits for a reader.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
	read int // bytes
}

func (b *logBuffer) Write(data []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(data)
}

// nextLine returns the empty string until a whole line is there.
func (b *logBuffer) nextLine() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	unread := b.text.String()[b.read:]
	line := unread[:strings.IndexByte(unread, '\n')+1]
	b.read += len(line)
	return line
}
