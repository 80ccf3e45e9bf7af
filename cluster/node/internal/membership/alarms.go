package membership

import (
	"fmt"
	"time"

	"github.com/musterdb/muster/cluster/node/internal/listing"
)

// The kinds of alarms, and those that follow from a status alone.

// The kinds of alarms, as Status.AlarmKinds counts them.
const (
	AlarmNodeDown    = "node_down"
	AlarmLink        = "link"
	AlarmDisk        = "disk"
	AlarmMemory      = "memory"
	AlarmClock       = "clock"
	AlarmReplica     = "replica"
	AlarmNoLeader    = "no_leader"
	AlarmFewVoters   = "few_voters"
	AlarmIdentity    = "identity"
	AlarmLive        = "live" // a live segment or a trigger cannot go on
	AlarmBackup      = "backup"
	AlarmCertificate = "certificate"
	AlarmOther       = "other"
)

// AlarmKinds returns all kinds of alarms.
func AlarmKinds() []string {
	return []string{AlarmNodeDown, AlarmLink, AlarmDisk, AlarmMemory, AlarmClock, AlarmReplica, AlarmNoLeader, AlarmFewVoters, AlarmIdentity, AlarmLive, AlarmBackup, AlarmCertificate, AlarmOther}
}

// raise adds alarms of one kind to a status.
func raise(st *Status, kind string, alarms ...string) {
	if len(alarms) > 0 {
		st.Alarms = append(st.Alarms, alarms...)
		st.AlarmKinds[kind] += len(alarms)
	}
}

// countOtherAlarms counts the alarms that were added without a kind.
func countOtherAlarms(st *Status) {
	others := len(st.Alarms)
	for _, count := range st.AlarmKinds {
		others -= count
	}
	if others > 0 {
		st.AlarmKinds[AlarmOther] += others
	}
}

// alarmSkew is how far a clock may be off without an alarm.
const alarmSkew = time.Second

// raiseAlarms adds the alarms that follow from the nodes, links and groups of a status.
func raiseAlarms(st *Status) {
	for _, m := range st.Nodes {
		if skew := time.Duration(m.Skew) * time.Millisecond; !m.Up {
			raise(st, AlarmNodeDown, m.Name+" is down")
		} else if skew.Abs() > alarmSkew {
			raise(st, AlarmClock, fmt.Sprintf("the clock of %s is off by %s", m.Name, skew.Round(100*time.Millisecond)))
		}
	}
	for _, c := range st.CutLinks {
		raise(st, AlarmLink, linkAlarm(c))
	}
	var leaderless, fragile []string
	for _, g := range st.Groups {
		voters := 0
		for _, r := range g.Replicas {
			if r.Voter {
				voters++
			}
			if r.Problem != "" {
				raise(st, AlarmReplica, fmt.Sprintf("on %s: %s", r.Node, r.Problem))
			}
		}
		if g.Leader == "" {
			leaderless = append(leaderless, g.Name)
		} else if voters < 3 && st.Cluster != "" {
			fragile = append(fragile, g.Name)
		}
	}
	if len(leaderless) > 0 {
		raise(st, AlarmNoLeader, "these groups have no leader: "+listing.Names(leaderless))
	}
	if len(fragile) > 0 {
		raise(st, AlarmFewVoters, "these groups have fewer than 3 voters, and stop if one fails: "+listing.Names(fragile))
	}
}
