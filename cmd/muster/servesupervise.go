package main

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/musterdb/muster/cluster/server"
	"github.com/musterdb/muster/query/diag"
)

// servePhase is how far serve has come.
type servePhase int

const (
	configuring servePhase = iota
	recovering             // the node reads its folder, or waits to join a cluster
	admitting              // the server sees to it that there is an administrator, which takes a quorum
	answering
	stopping
)

const (
	// superviseEvery is how often the state that systemd shows is renewed.
	superviseEvery = 250 * time.Millisecond
	// startPatience is how long a start may wait for other nodes before it counts as done. What the node waits for may be the
	// next command of whoever starts it: muster admin init, or the start of the next node.
	startPatience = 3 * time.Second
)

// supervisor speaks for a server to its service manager, and reloads it on SIGHUP. One goroutine does both, so that the manager
// gets the messages in their order. All fields but the channels belong to that goroutine.
type supervisor struct {
	steps chan serveStep
	done  chan struct{}

	serving *serving
	serveStep
	progress   startProgress
	lastStatus string
	failing    bool // the last message did not reach the manager
}

// serveStep is a phase with the server, which exists from admitting on.
type serveStep struct {
	phase  servePhase
	server *server.Server
}

func supervise(s *serving, hangups <-chan os.Signal) *supervisor {
	v := &supervisor{steps: make(chan serveStep), done: make(chan struct{}), serving: s}
	go v.run(hangups)
	return v
}

// enter says that serve has reached a phase.
func (v *supervisor) enter(phase servePhase, srv *server.Server) { v.steps <- serveStep{phase, srv} }

// stop returns when the last message is sent.
func (v *supervisor) stop() {
	close(v.steps)
	<-v.done
}

func (v *supervisor) run(hangups <-chan os.Signal) {
	defer close(v.done)
	var ticks <-chan time.Time
	if os.Getenv("NOTIFY_SOCKET") != "" {
		ticks = time.Tick(superviseEvery)
	}
	for {
		reloads := hangups
		if v.phase == configuring || v.phase == stopping { // an early signal waits until the certificates are open
			reloads = nil
		}
		select {
		case step, more := <-v.steps:
			if !more {
				return
			}
			v.serveStep = step
		case <-reloads:
			v.reload()
		case <-ticks:
		}
		v.report()
	}
}

func (v *supervisor) reload() {
	if v.progress.done { // else the end of the reload would be taken for that of the start
		v.notify(daemon.SdNotifyReloading)
		defer v.notify(daemon.SdNotifyReady)
	}
	v.serving.reloader.reload()
}

// report tells the manager what has changed.
func (v *supervisor) report() {
	status, waits := v.status()
	statusLine := "STATUS=" + status
	switch {
	case v.phase == stopping && status != v.lastStatus:
		v.notify(daemon.SdNotifyStopping, statusLine)
	case v.progress.ends(v.phase == answering, waits, time.Now()):
		v.notify(daemon.SdNotifyReady, statusLine)
	case status != v.lastStatus:
		v.notify(statusLine)
	}
	v.lastStatus = status
}

// status says what the server does, and whether its start waits for other nodes. Every user of the machine can read the text, so
// the reasons, which may name bases, are left to the log.
func (v *supervisor) status() (text string, waits bool) {
	switch {
	case v.phase == configuring:
		return "", false
	case v.phase == stopping:
		return "stopping", false
	case v.phase == recovering && v.serving.lobby.Why() != nil:
		return "waiting to join a cluster, or for muster admin init", true
	case v.phase == recovering:
		return "reading the data folder", false
	case v.phase == admitting && v.serving.cfg.Node.Cluster != nil:
		return "waiting for a quorum", true
	case v.phase == admitting:
		return v.lastStatus, false
	case v.server.Service().Ready() != nil:
		return "not ready; muster admin status says why", false
	}
	return "serving " + v.server.URL(), false
}

// notify logs the first of a row of failures. The server goes on without a manager.
func (v *supervisor) notify(assignments ...string) {
	_, err := daemon.SdNotify(false, strings.Join(assignments, "\n"))
	if err != nil && !v.failing {
		v.serving.logger.Warn("the service manager of NOTIFY_SOCKET cannot be told the state, so it may wait for the start without end", "err", err)
	}
	v.failing = err != nil
}

// startProgress decides when a start counts as done.
type startProgress struct {
	waitingSince time.Time
	done         bool
}

// ends is true once: when the server serves, or has waited for others for startPatience.
func (p *startProgress) ends(serves, waits bool, now time.Time) bool {
	if !waits || p.waitingSince.IsZero() {
		p.waitingSince = now
	}
	was := p.done
	p.done = was || serves || now.Sub(p.waitingSince) >= startPatience
	return p.done && !was
}

// onlyGaveUp says whether the error of a start that was told to stop is no more than the end of its wait for other nodes.
func onlyGaveUp(err error) bool {
	if joined, ok := err.(interface{ Unwrap() []error }); ok { // errors.Is would be content with one part
		parts := joined.Unwrap()
		return len(parts) == 1 && onlyGaveUp(parts[0])
	}
	said, ok := errors.AsType[*diag.Error](err)
	return ok && said.Code == diag.Unavailable || errors.Is(err, context.Canceled)
}
