package fsm

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/internal/consentlog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage/schema"
)

// The image of a group: its name and version, the number of dropped bases (u32) and their ids (u32 each) ascending, the
// number of shards (u32), then for each shard, in order of their bases, its base (u32) and its image in
// pieces, each preceded by its length (u32), ended by length 0. From version 2 on the shards that have had live segments follow
// in the same way, each with its live.Image (live_parts.go). From version 4 on so do the logs of consents. A group that has none
// writes version 3, which the previous release reads. An image from another replica ends with an attachment (feeds.go).
// Each entry of the two lists is a replica.Part, and that of a large shard is several (shard_parts.go).
const (
	imageName     = "MUSTGRP"
	imageVersion  = 4
	maxPiece      = 1 << 20
	maxImageBases = 1 << 24
)

// groupImage is the pinned state of a group.
type groupImage struct {
	dropped  []schema.BaseID
	bases    []schema.BaseID
	pins     []*engine.Pin
	lives    map[schema.BaseID]*live.Image
	consents map[schema.BaseID]*consentlog.Image
	changed  map[schema.BaseID]lastChange
	logger   *slog.Logger

	largeShardBytes int64
}

// Snapshot pins every shard.
func (m *Machine) Snapshot() (replica.Image, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	img := &groupImage{dropped: slices.Sorted(maps.Keys(m.dropped)), lives: map[schema.BaseID]*live.Image{}, logger: m.cfg.Live.Feed.Logger}
	img.largeShardBytes = m.cfg.LargeShardBytes
	img.changed = maps.Clone(m.changed)
	img.consents = map[schema.BaseID]*consentlog.Image{}
	for base, l := range m.consents {
		img.consents[base] = l.Image()
	}
	for base, l := range m.lives {
		img.lives[base] = l.Image()
	}
	for _, base := range slices.Sorted(maps.Keys(m.shards)) {
		pin, err := m.shards[base].Pin()
		if err != nil {
			img.Release()
			return nil, fmt.Errorf("pin base %d: %w", base, err)
		}
		img.bases = append(img.bases, base)
		img.pins = append(img.pins, pin)
	}
	return img, nil
}

// Release unpins the shards.
func (img *groupImage) Release() {
	for _, p := range img.pins {
		p.Release()
	}
}

// WriteTo writes the image.
func (img *groupImage) WriteTo(w io.Writer) (int64, error) {
	out := &replica.CountingWriter{To: w}
	version := byte(imageVersion)
	if len(img.consents) == 0 {
		version--
	}
	head := binary.LittleEndian.AppendUint32(append([]byte(imageName), '0'+version), uint32(len(img.dropped)))
	for _, base := range img.dropped {
		head = binary.LittleEndian.AppendUint32(head, uint32(base))
	}
	head = binary.LittleEndian.AppendUint32(head, uint32(len(img.bases)))
	if _, err := out.Write(head); err != nil {
		return out.Written, err
	}
	for i, base := range img.bases {
		if err := img.writeData(out, base, img.pins[i]); err != nil {
			return out.Written, err
		}
	}
	err := img.writeLives(out)
	if err == nil && len(img.consents) > 0 {
		err = img.writeConsents(out)
	}
	return out.Written, err
}

func (img *groupImage) writeLives(w io.Writer) error {
	if _, err := w.Write(binary.LittleEndian.AppendUint32(nil, uint32(len(img.lives)))); err != nil {
		return err
	}
	for _, base := range slices.Sorted(maps.Keys(img.lives)) {
		// The log before this image will be deleted, so the transitions derived from it must be on disk first.
		if err := img.lives[base].Sync(); err != nil { // failing would keep the log from ever being truncated
			img.logger.Warn("the files of a feed could not be synced; what they lack after a crash is expired", "err", err)
		}
		if err := img.writeLive(w, base); err != nil {
			return err
		}
	}
	return nil
}

// pieceBuffers spares each of a group's many small shards a buffer that is far larger than its image.
var pieceBuffers = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, maxPiece) }}

// writeShard writes a base's id, and then all that write produces as pieces, ended by one of length 0.
func writeShard(w io.Writer, base schema.BaseID, write func(io.Writer) error) error {
	if _, err := w.Write(binary.LittleEndian.AppendUint32(nil, uint32(base))); err != nil {
		return err
	}
	if err := writePieces(w, base, write); err != nil {
		return err
	}
	return endPieces(w)
}

func writePieces(w io.Writer, base schema.BaseID, write func(io.Writer) error) error {
	pieces := pieceBuffers.Get().(*bufio.Writer)
	pieces.Reset(pieceWriter{w})
	defer func() {
		pieces.Reset(nil)
		pieceBuffers.Put(pieces)
	}()
	if err := write(pieces); err != nil {
		return fmt.Errorf("write the image of base %d: %w", base, err)
	}
	return pieces.Flush()
}

func endPieces(w io.Writer) error {
	_, err := w.Write(make([]byte, 4))
	return err
}

// pieceWriter writes each call as pieces of at most maxPiece bytes, with their lengths.
type pieceWriter struct{ w io.Writer }

func (p pieceWriter) Write(b []byte) (int, error) {
	total := len(b)
	for len(b) > 0 {
		piece := b[:min(len(b), maxPiece)]
		if _, err := p.w.Write(binary.LittleEndian.AppendUint32(nil, uint32(len(piece)))); err != nil {
			return total - len(b), err
		}
		if _, err := p.w.Write(piece); err != nil {
			return total - len(b), err
		}
		b = b[len(piece):]
	}
	return total, nil
}

// longPiece in the place of a length says that the real one follows (u64).
const longPiece = math.MaxUint32

// beginLongPiece writes the length of a piece of any size, whose bytes the caller then writes without further framing.
func beginLongPiece(w io.Writer, length uint64) error {
	_, err := w.Write(binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint32(nil, longPiece), length))
	return err
}

// pieceReader reads pieces up to that of length 0.
type pieceReader struct {
	r    io.Reader
	left uint64
	end  bool
}

func (p *pieceReader) Read(b []byte) (int, error) {
	for p.left == 0 {
		if p.end {
			return 0, io.EOF
		}
		n, err := readU32(p.r)
		if err != nil {
			return 0, err
		}
		if n == longPiece {
			if err := binary.Read(p.r, binary.LittleEndian, &p.left); err != nil {
				return 0, noEOF(err)
			}
			continue
		}
		if n > maxPiece {
			return 0, fmt.Errorf("a piece of %d bytes is longer than the %d allowed", n, maxPiece)
		}
		p.left = uint64(n)
		p.end = n == 0
	}
	n, err := p.r.Read(b[:min(uint64(len(b)), p.left)])
	p.left -= uint64(n)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

func readU32(r io.Reader) (uint32, error) {
	var b [4]byte
	if _, err := io.ReadFull(r, b[:]); err != nil {
		return 0, noEOF(err)
	}
	return binary.LittleEndian.Uint32(b[:]), nil
}

// noEOF makes an end inside a structure an error.
func noEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// Restore replaces the group's state by that of an image. The new shards are built beside the old ones, which stay if the image is
// damaged, unless these are too large for that.
func (m *Machine) Restore(r io.Reader) error {
	m.makeRoom()
	// An older image is held in memory with all tables that its live segments read. More groups at once than cores would only hold more copies.
	release := sync.OnceFunc(m.cfg.BulkCores.await())
	defer release()
	fresh := New(m.cfg)
	images, err := fresh.read(r, m.skips, m.skipsLive)
	var received bool
	if err == nil {
		received, err = m.readAttachments(r)
		defer m.dropReceived()
	}
	if err == nil {
		err = fresh.takeFeeds(m, images, received)
	}
	if err == nil && m.salvaging {
		err = m.removeLostFeeds()
	}
	if err != nil {
		fresh.Close()
		return fmt.Errorf("read the image of a group: %w", err)
	}
	release() // closing a shard waits for its readers
	// Swap first and close second, so that no new reader finds a closed shard.
	m.mu.Lock()
	old := m.shards
	m.shards = fresh.shards
	m.dropped = fresh.dropped
	m.lives = fresh.lives
	m.consents = fresh.consents
	m.changed = fresh.changed
	m.mu.Unlock()
	m.isEmptied.Store(false)
	for base := range fresh.lives {
		m.announce(base)
	}
	for _, s := range old {
		s.Close()
	}
	return nil
}

// takeFeeds gives a new machine its live segments. That truncates the files of the old machine's feeds, so it comes last, when the
// whole image has been read and verified.
func (m *Machine) takeFeeds(old *Machine, images map[schema.BaseID]*live.StoredImage, received bool) error {
	for base, l := range old.AllLive() {
		if err := l.Close(images[base] == nil); err != nil {
			return err
		}
	}
	if received {
		if err := m.adoptReceived(); err != nil {
			return err
		}
	}
	m.lives = map[schema.BaseID]*live.Shard{}
	for base, image := range images {
		if m.shards[base] == nil {
			return fmt.Errorf("base %d has live segments and no shard", base)
		}
		l, err := live.ReadShard(m.liveConfigOf(base), m.shards[base], image)
		if err != nil {
			return fmt.Errorf("the live segments of base %d: %w", base, err)
		}
		m.lives[base] = l
	}
	return nil
}

// read fills a new machine with the shards of an image, and returns the images of their live segments. It skips those of some bases.
func (m *Machine) read(r io.Reader, skipsShard, skipsLive func(schema.BaseID) bool) (lives map[schema.BaseID]*live.StoredImage, err error) {
	readWanted := func(what string, skips func(schema.BaseID) bool, read func(schema.BaseID) error) error {
		return readBases(r, what, func(base schema.BaseID) error {
			if !skips(base) {
				return read(base)
			}
			_, err := io.Copy(io.Discard, &pieceReader{r: r})
			return err
		})
	}
	head := make([]byte, len(imageName)+1)
	if _, err := io.ReadFull(r, head); err != nil {
		return nil, noEOF(err)
	}
	version, err := replica.HeadVersion(head, imageName, imageVersion)
	if err != nil {
		return nil, err
	}
	err = readBases(r, "dropped bases", func(base schema.BaseID) error {
		m.dropped[base] = true
		return nil
	})
	if err == nil {
		err = readWanted("bases", skipsShard, func(base schema.BaseID) error { return m.readShard(r, base) })
	}
	if err == nil && version >= 2 {
		lives = map[schema.BaseID]*live.StoredImage{}
		err = readWanted("bases with live segments", skipsLive, func(base schema.BaseID) (err error) {
			lives[base], err = m.readLive(r, base, version)
			return err
		})
	}
	if err == nil && version >= 4 {
		err = readWanted("logs of consents", skipsShard, func(base schema.BaseID) error { return m.readConsents(r, base) })
	}
	return lives, err
}

// readBases reads a number and calls f with as many bases, each read before.
func readBases(r io.Reader, what string, f func(schema.BaseID) error) error {
	n, err := readU32(r)
	if err != nil {
		return err
	}
	if n > maxImageBases {
		return fmt.Errorf("it claims %d %s, more than the %d allowed", n, what, maxImageBases)
	}
	for range n {
		base, err := readU32(r)
		if err == nil {
			err = f(schema.BaseID(base))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (m *Machine) readShard(r io.Reader, base schema.BaseID) error {
	pieces := &pieceReader{r: r}
	s, err := engine.ReadShard(m.cfg.Alloc, bufio.NewReader(pieces))
	if err != nil {
		return fmt.Errorf("base %d: %w", base, err)
	}
	s.Keep(m.cfg.Cache)
	s.AwaitMemoryBy(m.cfg.AwaitMemory)
	s.SetGroup(m.cfg.Group)
	if old := m.shards[base]; old != nil {
		old.Close()
	}
	m.shards[base] = s
	_, err = io.Copy(io.Discard, pieces)
	return err
}
