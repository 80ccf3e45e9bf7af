package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/hashicorp/raft"

	"github.com/musterdb/muster/cluster/internal/sharedpart"
	"github.com/musterdb/muster/cluster/transport/peer"
)

// InstallSnapshot: a follower that needs entries which the leader has compacted gets an image. The leader sends an offer, and the
// follower replies. Unless it has the entries after all, or knows a newer term, the bytes and a second reply follow. The follower
// writes them to its disk outside raft's main loop, which only publishes and restores the image. Before the bytes it says which parts it
// has, and these are left out.

// imageChunk is the number of bytes of an image in one message.
const imageChunk = 256 << 10

// InstallSnapshot implements raft.Transport.
func (t *transport) InstallSnapshot(id raft.ServerID, _ raft.ServerAddress, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	to := t.envelope(id, req.Term)
	if t.g.Term() != req.Term || t.silenced() != nil {
		return ErrNotLeader
	}
	t.followers.sending(to, t.g.raft.LastIndex())
	a, err := t.sendImage(imageOffer{
		Envelope: to, Index: req.LastLogIndex, Term: req.LastLogTerm, Config: req.Configuration, ConfigIndex: req.ConfigurationIndex, Size: req.Size,
	}, data)
	if err != nil {
		if file, ok := data.(io.Closer); ok {
			file.Close() // the image may be removed while the follower is away
		}
		t.awaitFollower(to)
		return err
	}
	resp.Term = a.Term
	resp.Success = a.Accepted
	if a.Accepted {
		t.followers.matched(to, req.LastLogIndex)
	}
	return nil
}

// needlessAfter says whether a reply makes the bytes of the image needless.
func (o imageOffer) needlessAfter(a reply) bool { return a.Accepted || a.Term > o.Envelope.Term }

func (t *transport) sendImage(offer imageOffer, data io.Reader) (reply, error) {
	image, _ := data.(*imageReader)
	if image != nil {
		offer.Parts = image.manifest.parts
	}
	data, offer.Size = t.g.withAttachment(data, offer.Size)
	s, err := t.g.cfg.Peers.network.Open(t.ctx, NodeOf(offer.Envelope.To.ID), callImage)
	if err != nil {
		return reply{}, err
	}
	defer s.Close()
	if err := s.Send(offer); err != nil {
		return reply{}, err
	}
	var first, second reply
	if err := s.Recv(&first); err != nil || offer.needlessAfter(first) {
		return first, err
	}
	if len(offer.Parts) > 0 {
		var held heldParts
		if err := s.Recv(&held); err != nil {
			return reply{}, err
		}
		offer.Size -= image.omit(held.Has)
	}
	buffer := make([]byte, min(imageChunk, offer.Size))
	for left := offer.Size; left > 0; left -= imageChunk {
		chunk := buffer[:min(imageChunk, left)]
		// An error here is damage in the leader's own image, which must be replaced before the follower can catch up.
		if _, err := io.ReadFull(data, chunk); err != nil {
			t.g.replaceUnreadableImage(imageID(offer.Index, offer.Term), err)
			return reply{}, err
		}
		if err := s.Send(chunk); err != nil {
			return reply{}, err
		}
	}
	err = s.Recv(&second)
	return second, err
}

func (p *Peers) serveImage(ctx context.Context, s *peer.Stream) error {
	var offer imageOffer
	if err := s.Recv(&offer); err != nil {
		return err
	}
	g, err := p.find(offer.Envelope.To)
	if err != nil {
		return err
	}
	// The probe comes before the bytes, which the replica may not need.
	a, err := g.transport.receiveAppend(ctx, offer.probe())
	if err != nil {
		return err
	}
	if offer.needlessAfter(a) {
		return s.Send(a)
	}
	// The leader waits for the reply, so neither side holds buffers before it is this group's turn.
	gate := semaphore(g.cfg.ReceiveGate)
	if err := gate.acquire(ctx, g.closing); err != nil {
		return err
	}
	defer gate.release()
	if err := s.Send(a); err != nil {
		return err
	}
	a, err = g.receiveImage(ctx, offer, s)
	if err != nil {
		if g.usable() == nil {
			g.cfg.Logger.Warn("a snapshot could not be received, the leader sends it again", "err", err)
		}
		return err
	}
	return s.Send(a)
}

// probe is accepted by a replica that has all that the image has. Such a one must not install it: its state would go back, and it
// would drop later entries that it has acknowledged.
func (o imageOffer) probe() appendRequest {
	return appendRequest{Envelope: o.Envelope, Prev: o.Index, PrevTerm: o.Term, Commit: o.Index}
}

func (g *Group) receiveImage(ctx context.Context, offer imageOffer, s *peer.Stream) (reply, error) {
	if err := g.imaging.acquire(ctx, g.closing); err != nil {
		return reply{}, err
	}
	defer g.imaging.release()
	if g.cfg.Disk != nil {
		if err := g.cfg.Disk.Room(uint64(offer.Size)); err != nil {
			return reply{}, err
		}
	}
	// The bytes go into an unpublished image. The replica goes on answering raft's messages meanwhile.
	sink, err := g.images.begin(offer.Index, offer.Term, offer.Config, offer.ConfigIndex, false)
	if err != nil {
		return reply{}, err
	}
	if err := g.receiveBytes(offer, s, sink); err != nil {
		return reply{}, errors.Join(err, sink.Cancel())
	}
	return g.install(ctx, offer, sink)
}

// receiveBytes fills a sink with the parts that this replica has, and with all else from the leader.
func (g *Group) receiveBytes(offer imageOffer, s *peer.Stream, sink *imageSink) error {
	has, err := g.announceHeldParts(offer, s, sink)
	if err != nil {
		return err
	}
	in := &chunkStream{next: func() ([]byte, error) { return g.receiveChunk(s) }}
	stateBytes := uint64(offer.Size)
	offset := uint64(0) // in the state file
	for i, p := range offer.Parts {
		if err := in.copyTo(sink, p.Offset-offset); err != nil {
			return err
		}
		offset = p.Offset
		stateBytes -= p.Bytes
		switch {
		case has[i]:
			sink.listPart(p)
		case sharedpart.IsName(p.Name):
			err = receiveShared(sink, p, in)
		default:
			err = sink.WritePart(Part{Name: p.Name, Changed: math.MaxUint64}, func(w io.Writer) error { return in.copyTo(w, p.Bytes) })
		}
		if err != nil {
			return err
		}
	}
	return in.copyTo(sink, stateBytes-offset)
}

// announceHeldParts tells the leader which parts of its image this replica has, and has verified.
func (g *Group) announceHeldParts(offer imageOffer, s *peer.Stream, sink *imageSink) ([]bool, error) {
	if len(offer.Parts) == 0 {
		return nil, nil
	}
	if err := sink.storeParts(sharing{with: g.images.newest()}); err != nil {
		return nil, err
	}
	has := make([]bool, len(offer.Parts))
	for i, p := range offer.Parts {
		has[i] = sink.parts != nil && sink.parts.has(p)
	}
	return has, s.Send(heldParts{has})
}

// chunkStream is the bytes of an image as they arrive.
type chunkStream struct {
	next   func() ([]byte, error)
	unread []byte
}

func (c *chunkStream) copyTo(w io.Writer, bytes uint64) (err error) {
	for bytes > 0 && err == nil {
		if len(c.unread) == 0 {
			c.unread, err = c.next()
			continue
		}
		n := min(bytes, uint64(len(c.unread)))
		_, err = w.Write(c.unread[:n])
		c.unread = c.unread[n:]
		bytes -= n
	}
	return err
}

// receiveChunk gives up on a leader that has gone silent, and when the group closes.
func (g *Group) receiveChunk(s *peer.Stream) ([]byte, error) {
	ctx, cancel := context.WithTimeout(g.ctx, g.cfg.Limits.StallTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { s.Close() })()
	var chunk []byte
	err := s.Recv(&chunk)
	return chunk, err
}

// install has raft replace state and log by an image that has been received.
func (g *Group) install(ctx context.Context, offer imageOffer, sink *imageSink) (reply, error) {
	t := g.transport
	// Raft takes the sink from here when it calls raftImages.Create.
	g.received.Store(sink)
	defer func() {
		if g.received.Swap(nil) != nil { // raft has not taken it
			_ = sink.Cancel()
		}
	}()
	if err := t.appending.acquire(ctx, g.closing); err != nil {
		return reply{}, err
	}
	defer t.appending.release()
	if g.Withdrawn() { // the images of other groups may have used up the node's capacity
		return reply{}, errWithdrawn
	}
	// Raft goes on even if it cannot remove the old log, and the next append would then fail for good.
	if err := g.log.reserveSegment(); err != nil {
		return reply{}, err
	}
	// Probe again, now that no append can come between: the log may have caught up while the bytes arrived, and the image would then
	// drop entries that this replica has acknowledged.
	if a, err := t.deliver(t.toAppendEntries(offer.probe())); err != nil || offer.needlessAfter(a) {
		return a, err
	}
	a, err := t.deliver(&raft.InstallSnapshotRequest{
		RPCHeader: offer.Envelope.header(), SnapshotVersion: raft.SnapshotVersionMax, Term: offer.Envelope.Term,
		LastLogIndex: offer.Index, LastLogTerm: offer.Term, Configuration: offer.Config, ConfigurationIndex: offer.ConfigIndex,
	})
	if err != nil || !a.Accepted {
		return a, err
	}
	// Older images are removed only now that raft has accepted this one: until then they are what a restart begins from.
	g.noteImage()
	g.cfg.Logger.Info("snapshot received", "index", offer.Index, "bytes", offer.Size)
	_, err = g.images.prune(1) // no log leads from an older image to this one
	return a, err
}

// raftImages is the image store as a running raft sees it. Raft writes no image itself.
type raftImages struct {
	*imageStore
	g *Group
}

// Create implements raft.SnapshotStore. It returns the image that has been received, to which raft adds nothing.
func (s raftImages) Create(raft.SnapshotVersion, uint64, uint64, raft.Configuration, uint64, raft.Transport) (raft.SnapshotSink, error) {
	sink := s.g.received.Swap(nil)
	if sink == nil {
		return nil, errAborted
	}
	s.g.installing = &sink.meta
	return sink, nil
}

// List implements raft.SnapshotStore. Raft sends the first, and an older one may not reach to the log.
func (s raftImages) List() ([]*raft.SnapshotMeta, error) {
	select {
	case <-s.g.transport.started:
	default:
		return s.imageStore.List()
	}
	ids, err := s.fs.list()
	if err != nil {
		return nil, err
	}
	if len(ids) == 0 {
		s.g.replaceUnreadableImage("", errors.New("there is none"))
		return nil, nil
	}
	return []*raft.SnapshotMeta{{ID: ids[len(ids)-1]}}, nil
}

// Open implements raft.SnapshotStore.
func (s raftImages) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, state, err := s.imageStore.Open(id)
	if err != nil {
		s.g.replaceUnreadableImage(id, err)
	}
	return meta, state, err
}

// raftMachine is the machine as a running raft sees it.
type raftMachine struct {
	*machine
	g *Group
}

// Restore implements raft.FSM: it replaces the state by the image that is being installed.
func (m raftMachine) Restore(r io.ReadCloser) error {
	image := m.g.installing
	// The image replaces the whole log, so its configuration is both the latest and the last committed one.
	members := decodeMembership(image.configIndex, image.config)
	m.g.raftLog.previous.Store(members)
	m.g.raftLog.latest.Store(members)
	err := m.g.images.restore(m.machine, r, *image)
	if err != nil { // the image is on disk, and the log no longer fits it
		m.g.halt(fmt.Errorf("group %s has stopped on this node: restoring the leader's snapshot: %w", m.group, err))
	}
	return err
}
