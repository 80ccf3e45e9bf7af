package replica

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/musterdb/muster/cluster/admission/yield"
)

// retainedImages is how many images are kept: the newest, and the one before
// it in case the newest turns out to be damaged.
const retainedImages = 2

// syncEvery is how many bytes of an image are written between two fdatasyncs:
// small enough that a log write beside it does not wait for a long flush.
const syncEvery = 4 << 20

// imageStore is the snapshot store raft writes to and reads from.
type imageStore struct {
	group string
	fs    imageFS
	rate  int64       // bytes a second of paced images
	paced atomic.Bool // whether Create paces
	stop  chan struct{}

	parts       *partFiles // nil if images are stored as one file
	scrubRounds uint64     // for the holder of Group.imaging
	// current is the image that the state was restored from or last written to; nil if there is none.
	current atomic.Pointer[currentImage]
	// noFallback says that a purge or a start has left neither an older image nor a whole log to make up for damage to current.
	noFallback atomic.Bool

	mu      sync.Mutex
	restart *raft.SnapshotMeta // what List says while raft starts, see asRestored
}

// currentImage is an image with the version of the cluster that it was encoded under.
type currentImage struct {
	*manifest
	version uint64
	alone   bool // see imageOptions
	// partVersions has each Part.Version by its name. Versions end with the process, so it is nil after a restore.
	partVersions map[string]uint64
}

// imageOptions say how an image is written.
type imageOptions struct {
	paced  bool
	alone  bool // all older images are about to be removed
	afresh bool // a file is damaged, so none is shared
}

func newImageStore(group string, fsys imageFS, rate int64) *imageStore {
	return &imageStore{group: group, fs: fsys, rate: rate, stop: make(chan struct{})}
}

// imageID sorts by index, then term.
func imageID(index, term uint64) string { return fmt.Sprintf("%020d-%020d", index, term) }

func parseImageID(id string) (index, term uint64) {
	_, _ = fmt.Sscanf(id, "%020d-%020d", &index, &term)
	return index, term
}

// asRestored makes List report one image at meta, until called with nil. The
// state machine has been brought to meta.Index by image and log before raft
// starts; raft only has to know how far it is.
func (s *imageStore) asRestored(meta *raft.SnapshotMeta) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.restart = meta
}

// Create implements raft.SnapshotStore.
func (s *imageStore) Create(version raft.SnapshotVersion, index, term uint64, conf raft.Configuration, confIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	if version != raft.SnapshotVersionMax {
		return nil, fmt.Errorf("replica: snapshot version %d is not supported", version)
	}
	sink, err := s.begin(index, term, raft.EncodeConfiguration(conf), confIndex, s.paced.Load())
	if err != nil {
		return nil, err
	}
	return sink, nil
}

// write makes an image of the machine's present state.
func (s *imageStore) write(m *machine, opt imageOptions) error {
	state, err := m.capture()
	if err != nil {
		return err
	}
	defer state.Release()
	sink, err := s.begin(state.index, state.term, state.config, state.configIndex, opt.paced)
	if err != nil {
		return err
	}
	if state.inParts {
		err = sink.storeParts(s.sharingFor(state, opt))
	}
	if err == nil {
		err = state.Persist(sink)
	}
	// No older image will make up for a damaged part.
	if err == nil && opt.alone && sink.parts != nil {
		err = sink.parts.mirror(sink.meta.parts)
	}
	if err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	current := &currentImage{manifest: new(sink.meta), version: state.version, alone: opt.alone}
	if sink.parts != nil {
		current.partVersions = sink.parts.versions
	}
	s.current.Store(current)
	s.noFallback.Store(opt.alone)
	return nil
}

// restore replaces a machine's state by an image.
func (s *imageStore) restore(m *machine, r io.Reader, image manifest) error {
	if err := m.restoreAt(r, &image); err != nil {
		return err
	}
	s.current.Store(&currentImage{manifest: &image, version: m.capturedVersion.Load()})
	return nil
}

func (s *imageStore) begin(index, term uint64, config []byte, configIndex uint64, paced bool) (*imageSink, error) {
	id := imageID(index, term)
	file, err := s.fs.create(id)
	if err != nil {
		return nil, fmt.Errorf("creating snapshot %s: %w", s.fs.path(id, stateName), err)
	}
	sink := &imageSink{
		store: s, id: id, paced: paced,
		meta: manifest{group: s.group, index: index, term: term, fsmIndex: index, configIndex: configIndex, config: config},
		out:  &pacedFile{file: file, rate: s.rate, stop: s.stop},
	}
	if !sink.paced {
		sink.out.rate = 0
	}
	sink.frames, err = newFrameWriter(sink.out)
	if err != nil {
		return nil, errors.Join(err, sink.Cancel())
	}
	return sink, nil
}

// List implements raft.SnapshotStore: newest first, damaged manifests left out.
func (s *imageStore) List() ([]*raft.SnapshotMeta, error) {
	s.mu.Lock()
	restart := s.restart
	s.mu.Unlock()
	if restart != nil {
		return []*raft.SnapshotMeta{restart}, nil
	}
	ids, err := s.fs.list()
	if err != nil {
		return nil, err
	}
	var metas []*raft.SnapshotMeta
	for i := len(ids) - 1; i >= 0; i-- {
		if m, err := s.load(ids[i]); err == nil {
			metas = append(metas, m.raftMeta(ids[i]))
		}
	}
	return metas, nil
}

// Open implements raft.SnapshotStore. What is read is verified on the way.
func (s *imageStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	m, err := s.load(id)
	if err != nil {
		return nil, nil, err
	}
	r, err := s.read(id, m)
	if err != nil {
		return nil, nil, err
	}
	return m.raftMeta(id), r, nil
}

func (s *imageStore) load(id string) (*manifest, error) {
	b, err := s.fs.manifest(id)
	if err != nil {
		return nil, err
	}
	m, err := decodeManifest(b)
	if err != nil {
		return nil, err
	}
	if m.group != s.group || imageID(m.index, m.term) != id {
		return nil, fmt.Errorf("%w: it belongs to group %q, snapshot %s", errManifest, m.group, imageID(m.index, m.term))
	}
	return m, nil
}

// sweepParts deletes the files of parts that no image has.
func (s *imageStore) sweepParts() error {
	if s.parts == nil {
		return nil
	}
	ids, err := s.fs.list()
	if err != nil {
		return err
	}
	var kept []*manifest
	if current := s.current.Load(); current != nil {
		kept = append(kept, current.manifest)
	}
	for _, id := range ids {
		m, err := s.load(id)
		// An image with a damaged manifest is of no use. Any other failure may pass, and its files would then be missed.
		if err == nil {
			kept = append(kept, m)
		} else if !errors.Is(err, errManifest) && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return s.parts.sweep(kept)
}

// prune removes all but the newest keep images and returns the index of the
// oldest one left, or 0 if fewer than keep exist. What was set aside as
// damaged goes too: a newer image exists now.
func (s *imageStore) prune(keep int) (oldest uint64, err error) {
	ids, err := s.fs.list()
	if err != nil {
		return 0, err
	}
	// The oldest go first, so that a crash in between leaves the newest.
	for len(ids) > keep {
		if err := s.fs.remove(ids[0]); err != nil {
			return 0, err
		}
		ids = ids[1:]
	}
	if err := s.fs.removeAside(); err != nil {
		return 0, err
	}
	if err := s.sweepParts(); err != nil {
		return 0, err
	}
	if len(ids) < keep {
		return 0, nil
	}
	oldest, _ = parseImageID(ids[0])
	return oldest, nil
}

// newest returns the manifest of the newest image, nil if there is none.
func (s *imageStore) newest() *manifest {
	ids, err := s.fs.list()
	if err != nil || len(ids) == 0 {
		return nil
	}
	m, err := s.load(ids[len(ids)-1])
	if err != nil {
		return nil
	}
	return m
}

// termAt returns the term of the image that ends at an index, 0 if none does.
func (s *imageStore) termAt(index uint64) uint64 {
	ids, _ := s.fs.list()
	for _, id := range ids {
		if at, term := parseImageID(id); at == index {
			return term
		}
	}
	return 0
}

// abort makes images being written fail soon.
func (s *imageStore) abort() { close(s.stop) }

func (m *manifest) raftMeta(id string) *raft.SnapshotMeta {
	return &raft.SnapshotMeta{
		Version: raft.SnapshotVersionMax, ID: id, Index: m.index, Term: m.term,
		Configuration: raft.DecodeConfiguration(m.config), ConfigurationIndex: m.configIndex,
		Size: int64(m.size()),
	}
}

// imageSink writes one image. Close publishes it, Cancel removes it.
type imageSink struct {
	store  *imageStore
	id     string
	meta   manifest
	out    *pacedFile
	frames *frameWriter
	parts  *partSink // nil if all goes into the state file
	paced  bool
	done   bool
}

// ID implements raft.SnapshotSink.
func (k *imageSink) ID() string { return k.id }

// Write implements io.Writer.
func (k *imageSink) Write(p []byte) (int, error) { return k.frames.Write(p) }

// Cancel implements raft.SnapshotSink.
func (k *imageSink) Cancel() error {
	if k.done {
		return nil
	}
	k.done = true
	err := k.out.file.Close()
	k.store.fs.discard(k.id)
	if k.parts != nil {
		err = errors.Join(err, k.parts.cancel(), k.store.sweepParts())
	}
	return err
}

// Close implements raft.SnapshotSink: last frame, sync, manifest, rename.
func (k *imageSink) Close() error {
	if k.done {
		return nil
	}
	if err := k.finish(); err != nil {
		return errors.Join(fmt.Errorf("writing snapshot %s: %w", k.store.fs.path(k.id, stateName), err), k.Cancel())
	}
	k.done = true
	return nil
}

func (k *imageSink) finish() (err error) {
	k.meta.stateSummary, err = k.frames.finish()
	if err != nil {
		return err
	}
	// The state file is durable before the manifest is written, because the manifest makes the image exist.
	if err := k.out.file.Sync(); err != nil {
		return err
	}
	if err := k.out.file.Close(); err != nil {
		return err
	}
	if k.parts != nil {
		if err := k.parts.finish(); err != nil {
			return err
		}
	}
	return k.store.fs.publish(k.id, k.meta.encode())
}

var errAborted = errors.New("the group is closing")

// pacedFile syncs every syncEvery bytes and sleeps to hold a rate, so that the
// log beside it keeps its latency.
type pacedFile struct {
	file     imageFile
	rate     int64 // bytes a second, 0 for as fast as it goes
	stop     <-chan struct{}
	pacer    yield.Pacer
	unsynced int64
	since    time.Time // when the present stretch of syncEvery bytes began
}

// Write implements io.Writer.
func (w *pacedFile) Write(p []byte) (int, error) {
	select {
	case <-w.stop:
		return 0, errAborted
	default:
	}
	if w.unsynced == 0 {
		w.since = time.Now()
	}
	if w.rate > 0 {
		w.pacer.Yield()
	}
	n, err := w.file.Write(p)
	w.unsynced += int64(n)
	if err != nil || w.unsynced < syncEvery {
		return n, err
	}
	return n, w.syncAndPause()
}

// syncAndPause ends a stretch of syncEvery bytes. The time that the stretch took, with its sync, counts towards the pause.
func (w *pacedFile) syncAndPause() error {
	if err := w.file.Sync(); err != nil {
		return err
	}
	written := w.unsynced
	w.unsynced = 0
	if w.rate <= 0 {
		return nil
	}
	pause := time.Duration(float64(written)/float64(w.rate)*float64(time.Second)) - time.Since(w.since)
	if pause <= 0 {
		return nil
	}
	select {
	case <-time.After(pause):
		return nil
	case <-w.stop:
		return errAborted
	}
}
