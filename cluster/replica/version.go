package replica

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/replica/command"
)

// Behaviour is what all replicas of a group must do alike beside what the bytes of a command say. It stands under the
// version of the cluster, which a group takes over at one place of its log.
type Behaviour struct {
	MaxProducers   int           // sessions that are remembered; the least recently used in log order go first
	ProducerTTL    time.Duration // for which a session is remembered, by command stamps
	Shares         bool          // MaxProducers holds for each owner and purpose, not for the whole group
	MixesProducers bool          // the commands of a list may be applied together though they are of several producers, or of none
	ImageParts     bool          // images are stored and sent in parts
}

// newestVersion is the newest version of the cluster that this program knows. Package catalog lists what each has brought.
const newestVersion = 15

// behaviours are those of all versions, from 1 on.
var behaviours = func() (all []Behaviour) {
	for version := 1; version <= newestVersion; version++ {
		all = append(all, behaviourOf(version))
	}
	return all
}()

// behaviourOf must never change for a released version, because old logs are replayed by it.
func behaviourOf(version int) Behaviour {
	b := Behaviour{MaxProducers: 100_000, ProducerTTL: 30 * 24 * time.Hour}
	if version >= 3 {
		b.MaxProducers = 200_000 // a batch with a key takes up to two producers in a group
		b.Shares = true
	}
	b.MixesProducers = version >= 6
	b.ImageParts = version >= 10
	return b
}

// NewestVersion returns the newest version of the cluster that this program knows.
func NewestVersion() uint64 { return uint64(len(behaviours)) }

// Behaviours returns those of all versions that this program knows.
func Behaviours() []Behaviour { return slices.Clone(behaviours) }

// Version returns the version of the cluster by which the group applies commands.
func (g *Group) Version() uint64 { return g.fsm.version.Load() }

// Raise has the group go on by a newer version of the cluster. All of its nodes must know that: one that does not stops.
func (g *Group) Raise(ctx context.Context, version uint64) error {
	if version <= g.Version() {
		return nil
	}
	f, err := g.propose(ctx, raiseProposal(version))
	if err != nil {
		return err
	}
	_, err = f.Wait(ctx)
	return err
}

func raiseProposal(version uint64) Proposal {
	return Proposal{Kind: command.KindMark, SchemaVersion: version, Critical: true}
}

// checkVersion returns an error that wraps command.ErrVersion for a version of the cluster that this program does not know.
func (m *machine) checkVersion(version uint64) error {
	if version == 0 || version > uint64(len(m.behaviours)) {
		return fmt.Errorf("%w: version %d of the cluster, this program knows up to %d", command.ErrVersion, version, len(m.behaviours))
	}
	return nil
}

// useVersion makes the machine apply commands by a version of the cluster that it knows.
func (m *machine) useVersion(version uint64) {
	b := m.behaviours[version-1]
	m.version.Store(version)
	m.origin = rand.Uint64()
	m.owners = nil
	if b.Shares {
		m.owners, _ = m.sm.(Owners)
	}
	m.producers.limit(b.MaxProducers, b.ProducerTTL.Milliseconds())
}

// HeadVersion returns the version of a part of an image by its first bytes, a name and a digit. One above newest is an error
// that wraps command.ErrVersion.
func HeadVersion(head []byte, name string, newest byte) (byte, error) {
	if len(head) != len(name)+1 || string(head[:len(name)]) != name || head[len(name)] < '1' {
		return 0, fmt.Errorf("it begins with %q, not with %q", head, name+string('0'+newest))
	}
	version := head[len(name)] - '0'
	if version > newest {
		return 0, fmt.Errorf("%w: %s has version %d, this program knows up to %d", command.ErrVersion, name, version, newest)
	}
	return version, nil
}
