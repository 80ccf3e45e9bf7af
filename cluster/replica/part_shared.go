package replica

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/musterdb/muster/cluster/internal/sharedpart"
)

// A shared part is stored once for all groups of a node. The first group writes its files, and the others take hard links to them. So
// each group's directory stays complete by itself, and the file system frees a file with its last link. Where linking fails, a group
// writes its own files.
//
// Invariants, beside those of all parts:
//
//   - A shared part always has both copies, since damage to one file reaches all groups at once.
//   - A copy is linked only to the same copy of another group. So the two are never one file.
//   - No shared file is ever truncated: it is too small for shrink, and a link is never given a temporary name, which may be reused.

var errPartNotHere = errors.New("no group of this node has the part")

func sharedPartOf(p Part) storedPart {
	return storedPart{Name: p.Name, Bytes: p.Shared.Bytes, Root: p.Shared.Root, Sum: p.Shared.Sum}
}

// storeShared makes both copies of a part durable. It calls write at most once.
func (s *partSink) storeShared(p storedPart, write func(io.Writer) error) error {
	isKnown := s.previous[p.Name].sameContent(p)
	if isKnown {
		s.scrubInTurn(p)
	}
	var missing []string
	for _, name := range p.copies() {
		// Only the files of the previous image are trusted unread.
		if !s.present[name] || !isKnown && s.files.verifyCopy(p, name) != nil {
			missing = append(missing, name)
		}
	}
	if missing == nil {
		return nil
	}
	s.files.siblings.Storing.Lock()
	defer s.files.siblings.Storing.Unlock()
	var content bytes.Buffer
	for _, name := range missing {
		if s.files.linkFromSibling(p, name) {
			continue
		}
		if content.Len() == 0 {
			if err := encodeShared(&content, p, write); err != nil {
				return err
			}
		}
		s.frame.reset()
		if _, err := s.frame.Write(content.Bytes()); err != nil {
			return err
		}
		if err := s.commitFile(name); err != nil {
			return err
		}
	}
	// Other groups find a file by its name, which it gets when it is synced.
	return s.syncFiles()
}

func encodeShared(into *bytes.Buffer, p storedPart, write func(io.Writer) error) error {
	into.Grow(int(p.Bytes))
	if err := write(into); err != nil {
		return err
	}
	if !sharedPartOf(Part{Name: p.Name, Shared: sharedpart.ContentOf(into.Bytes())}).sameContent(p) {
		return fmt.Errorf("the part %s has other bytes than its hash says", p.Name)
	}
	return nil
}

// linkFromSibling gives the group a copy of a part that another group has, and says whether it has found one that is whole. It replaces
// no file of that name.
func (f *partFiles) linkFromSibling(p storedPart, name string) bool {
	for _, dir := range f.siblings.Dirs {
		if os.Link(filepath.Join(dir, partsDir, name), f.path(name)) != nil {
			continue
		}
		f.step()
		if f.verifyCopy(p, name) == nil {
			return true
		}
		_ = os.Remove(f.path(name)) // if it stays, a written file replaces it
	}
	return false
}

// hasShared is partSink.has for a shared part, which any group of the node may supply.
func (s *partSink) hasShared(p storedPart) bool {
	delete(s.previous, p.Name) // so that its files are verified
	return s.storeShared(p, func(io.Writer) error { return errPartNotHere }) == nil
}

// receiveShared stores a shared part that a leader sends. Its bytes are taken first: another group may have stored it meanwhile, and
// none may wait for this one's network.
func receiveShared(sink *imageSink, p storedPart, in *chunkStream) error {
	if p.Bytes > sharedpart.MaxBytes {
		return fmt.Errorf("the part %s has %d bytes, more than the %d allowed", p.Name, p.Bytes, sharedpart.MaxBytes)
	}
	var content bytes.Buffer
	if err := in.copyTo(&content, p.Bytes); err != nil {
		return err
	}
	part := Part{Name: p.Name, Shared: sharedpart.Content{Bytes: p.Bytes, Root: p.Root, Sum: p.Sum}}
	return sink.WritePart(part, func(w io.Writer) error {
		_, err := content.WriteTo(w)
		return err
	})
}
