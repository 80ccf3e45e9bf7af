package replica

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"sync"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/cluster/internal/sharedpart"
)

// partSyncs is how many files of parts are written before they are synced together. Neighbouring files share the blocks of their inodes and
// their directory, which would be written again for each small part if creating, syncing and renaming took turns.
const partSyncs = 64

// sharing says how a new image may share the files of an earlier one.
type sharing struct {
	with *manifest // nil for none
	// unchangedBelow is a log index. A part that last changed before it need not be encoded.
	unchangedBelow uint64
	// unchangedVersions is the same for parts with a Version, by their names.
	unchangedVersions map[string]uint64

	scrubRound uint64 // 0 for none; see scrubEvery
	mirrors    bool   // a part of the earlier image needs two copies; not so in a received image
	verifies   bool   // the log that could make up for a damaged file is about to go, so an only copy is read first
}

func (s *imageStore) sharingFor(state *pinned, opt imageOptions) sharing {
	current := s.current.Load()
	if current == nil || opt.afresh {
		return sharing{}
	}
	how := sharing{with: current.manifest, mirrors: true, verifies: opt.alone && !current.alone}
	// After an upgrade every part is encoded again, which spares later starts the conversion.
	if current.version == state.version {
		how.unchangedBelow = current.fsmIndex + 1
		how.unchangedVersions = current.partVersions
	}
	if opt.paced {
		s.scrubRounds = cmp.Or(s.scrubRounds, state.index) + 1 // each start begins with other files
		how.scrubRound = s.scrubRounds
	}
	return how
}

// partSink stores the parts of one image.
type partSink struct {
	files *partFiles
	out   *pacedFile   // its file is that of the part at hand, and nil until the first frame is written
	frame *frameWriter // is reused for all parts

	sharing
	previous map[string]storedPart // of the earlier image, by name
	present  map[string]bool       // names of files
	versions map[string]uint64     // of the parts so far that have one

	temporary     int // counts the files
	unsynced      []writtenPart
	unsyncedBytes uint64
}

// writtenPart is a complete file that is not yet durable.
type writtenPart struct {
	file          imageFile
	temporaryPath string
	path          string
}

// storeParts has the sink keep parts in files of their own.
func (k *imageSink) storeParts(how sharing) (err error) {
	files := k.store.parts
	if files == nil {
		return nil
	}
	if err := MakeDir(files.dir); err != nil {
		return err
	}
	s := &partSink{files: files, sharing: how, previous: map[string]storedPart{}, versions: map[string]uint64{}}
	s.out = &pacedFile{rate: k.out.rate, stop: k.out.stop}
	s.frame = &frameWriter{w: s, root: xxh3.New(), buf: make([]byte, frameHeaderSize, frameHeaderSize+maxFrame)}
	if how.with != nil {
		for _, p := range how.with.parts {
			s.previous[p.Name] = p
		}
	}
	s.present, err = files.list()
	k.parts = s
	return err
}

// WritePart implements PartWriter.
func (k *imageSink) WritePart(p Part, write func(io.Writer) error) error {
	if k.parts == nil {
		return write(k.frames)
	}
	if !partName.MatchString(p.Name) {
		return fmt.Errorf("%q is no name of a part", p.Name)
	}
	stored, err := k.parts.store(p, write)
	k.listPart(stored)
	return err
}

func (k *imageSink) listPart(p storedPart) {
	p.Offset = k.frames.written()
	k.meta.parts = append(k.meta.parts, p)
}

func (s *partSink) store(p Part, write func(io.Writer) error) (storedPart, error) {
	if p.isShared() {
		return sharedPartOf(p), s.storeShared(sharedPartOf(p), write)
	}
	if p.Version != 0 {
		s.versions[p.Name] = p.Version
	}
	old, known := s.previous[p.Name]
	if known {
		s.scrubInTurn(old)
	}
	if copies := old.copies(); known && s.verifies && s.present[copies[0]] != s.present[copies[1]] {
		known = s.has(old)
	}
	if known && len(s.missingCopies(old)) == 0 && s.isUnchanged(p, old, write) {
		return old, nil
	}
	// The part has changed, or lacks a copy. Either way it is encoded from memory, which no damage on disk can have reached.
	s.frame.reset()
	if err := write(s.frame); err != nil {
		return storedPart{}, err
	}
	stored := storedPart{Name: p.Name, Bytes: s.frame.written(), Root: s.frame.root.Sum64(), Sum: s.frame.root.Sum128()}
	name := stored.copies()[0]
	if known && stored.sameContent(old) {
		missing := s.missingCopies(old)
		if len(missing) == 0 { // a part of less than a frame has not touched the disk
			return old, s.discardFile()
		}
		name = missing[0]
	}
	return stored, s.commitFile(name)
}

// isUnchanged says whether a part is known to be as the previous image has it.
func (s *partSink) isUnchanged(p Part, old storedPart, write func(io.Writer) error) bool {
	if p.Version == 0 {
		return p.Changed < s.unchangedBelow
	}
	if p.Version == s.unchangedVersions[p.Name] {
		return true
	}
	// After a start all versions are new, though few bytes are. Hashing those costs far less than writing them.
	if s.out.rate > 0 {
		s.out.pacer.Yield()
	}
	content := xxh3.New()
	return write(content) == nil && content.Sum128() == old.Sum
}

// missingCopies returns the files that a part of the previous image lacks, or none if it has enough to be shared.
func (s *partSink) missingCopies(p storedPart) (missing []string) {
	for _, name := range p.copies() {
		if !s.present[name] {
			missing = append(missing, name)
		}
	}
	if len(missing) == 1 && !s.mirrors {
		return nil
	}
	return missing
}

// mirror copies the file of each part that has only one.
func (s *partSink) mirror(parts []storedPart) (err error) {
	if err := s.syncFiles(); err != nil {
		return err
	}
	s.mirrors = true
	s.present, err = s.files.list()
	if err != nil {
		return err
	}
	for _, p := range parts {
		for _, name := range s.missingCopies(p) {
			s.frame.reset()
			if err := s.files.copyTo(s.frame, p); err != nil {
				return err
			}
			if err := s.commitFile(name); err != nil {
				return err
			}
		}
	}
	return nil
}

// has says whether the previous image has a part, and its file is whole.
func (s *partSink) has(p storedPart) bool {
	if sharedpart.IsName(p.Name) {
		return partName.MatchString(p.Name) && s.hasShared(p)
	}
	if !s.previous[p.Name].sameContent(p) {
		return false
	}
	if s.files.copyTo(io.Discard, p) != nil {
		delete(s.previous, p.Name)
		return false
	}
	return true
}

func (s *partSink) temporaryPath() string { return s.files.path(strconv.Itoa(s.temporary) + tmpSuffix) }

// Write takes the frames of the part at hand, and creates its file for the first.
func (s *partSink) Write(frames []byte) (int, error) {
	if s.out.file == nil {
		s.temporary++
		file, err := s.files.create(s.temporaryPath())
		if err != nil {
			return 0, err
		}
		s.out.file = file
		if _, err := io.WriteString(s.out, stateMagic); err != nil {
			return 0, err
		}
		s.files.step()
	}
	return s.out.Write(frames)
}

// commitFile ends the part at hand. Its file gets the name when it has been synced.
func (s *partSink) commitFile(name string) error {
	if _, err := s.Write(nil); err != nil { // an empty part needs a file too
		return err
	}
	if err := s.frame.flush(); err != nil {
		return err
	}
	s.unsynced = append(s.unsynced, writtenPart{s.out.file, s.temporaryPath(), s.files.path(name)})
	s.out.file = nil
	// The bytes are limited too, or the log's next sync would wait for all of them.
	s.unsyncedBytes += s.frame.written()
	if len(s.unsynced) < partSyncs && s.unsyncedBytes < syncEvery {
		return nil
	}
	return s.syncFiles()
}

// syncFiles makes the written files durable, and then gives them their names.
func (s *partSink) syncFiles() error {
	written := s.unsynced
	s.unsynced = nil
	s.unsyncedBytes = 0
	failures := make([]error, len(written))
	var syncing sync.WaitGroup
	for i, p := range written {
		syncing.Go(func() { failures[i] = errors.Join(p.file.Sync(), p.file.Close()) })
	}
	syncing.Wait()
	if err := cmp.Or(failures...); err != nil {
		return err
	}
	for _, p := range written {
		if err := os.Rename(p.temporaryPath, p.path); err != nil {
			return err
		}
		s.files.step()
	}
	return nil
}

func (s *partSink) discardFile() error {
	file := s.out.file
	if file == nil {
		return nil
	}
	s.out.file = nil
	return errors.Join(file.Close(), os.Remove(s.temporaryPath()))
}

// finish returns when all files are durable under their names.
func (s *partSink) finish() error {
	if err := s.syncFiles(); err != nil {
		return err
	}
	return durable.Sync(s.files.dir)
}

func (s *partSink) cancel() error {
	err := s.discardFile()
	for _, p := range s.unsynced {
		err = errors.Join(err, p.file.Close(), os.Remove(p.temporaryPath))
	}
	s.unsynced = nil
	return err
}
