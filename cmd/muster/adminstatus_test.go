package main

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/cluster/node"
)

// statusOfThree is what both this release and the one before say of a healthy cluster, after an edit.
func statusOfThree(edit func(*node.Status)) statusSource {
	st := node.Status{Cluster: "c", Settled: true, Groups: []node.GroupStatus{{Name: "meta", Leader: "n1"}}}
	for _, name := range []string{"n1", "n2", "n3"} {
		st.Nodes = append(st.Nodes, node.NodeStatus{Name: name, Up: true})
		st.Groups[0].Replicas = append(st.Groups[0].Replicas, node.ReplicaStatus{Node: name, Voter: true})
	}
	edit(&st)
	return func(context.Context) (node.Status, error) { return st, nil }
}

func TestExitCodesOfTheStatus(t *testing.T) {
	for name, tc := range map[string]struct {
		edit          func(*node.Status)
		status, stop2 int
		says          string
	}{
		"healthy":   {func(*node.Status) {}, exitOK, exitOK, "is settled"},
		"a warning": {func(st *node.Status) { st.Warnings = []string{"soon"} }, exitOK, exitOK, "warning: soon"},
		"few voters": {func(st *node.Status) {
			st.Alarms, st.AlarmKinds = []string{"few"}, map[string]int{node.AlarmFewVoters: 1}
		}, exitOK, exitOK, "is settled"},
		"an alarm":   {func(st *node.Status) { st.Alarms = []string{"the clock"} }, exitUnwell, exitOK, "alarm: the clock"},
		"n3 is down": {func(st *node.Status) { st.Nodes[2].Up = false }, exitUnwell, exitUnwell, "not settled, such as meta: n3 is down"},
		"n2 is down": {func(st *node.Status) { st.Nodes[1].Up = false }, exitUnwell, exitOK, "n2 is down"},
		"n3 lags":    {func(st *node.Status) { st.Groups[0].Replicas[2].Behind = true }, exitUnwell, exitUnwell, "n3 has not caught up"},
		"no leader":  {func(st *node.Status) { st.Groups[0].Leader, st.Groups[0].Pending = "", "no leader" }, exitNoLeader, exitNoLeader, "no leader"},
	} {
		for _, flags := range []operationFlags{{}, {Wait: true, Timeout: time.Minute}} {
			synctest.Test(t, func(t *testing.T) {
				var out strings.Builder
				io := streams{out: &out, err: &out}
				code := func(run func(context.Context, streams, statusSource) error) int {
					ctx, cancel, _ := flags.limited(t.Context())
					defer cancel()
					return exitCode(run(ctx, io, statusOfThree(tc.edit)), io)
				}
				status := code((&adminStatusCmd{operationFlags: flags}).show)
				stop := code((&adminMayStopCmd{operationFlags: flags, Node: "n2"}).ask)
				if status != tc.status || stop != tc.stop2 || !strings.Contains(out.String(), tc.says) {
					t.Errorf("%s, wait %t: codes %d and %d:\n%s", name, flags.Wait, status, stop, &out)
				}
			})
		}
	}
}

func TestTimingOptionsAreChecked(t *testing.T) {
	for want, f := range map[string]clusterFlags{
		"--election-timeout": {ElectionTimeout: time.Millisecond, PeerTimeout: 3 * time.Second},
		"--peer-timeout":     {ElectionTimeout: time.Second, PeerTimeout: time.Second},
		"--leader-wait":      {ElectionTimeout: 5 * time.Second, PeerTimeout: 3 * time.Second, LeaderWait: 6 * time.Second},
	} {
		f.Peer = "127.0.0.1:0"
		if err := f.checkTiming(); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}
