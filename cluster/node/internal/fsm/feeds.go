package fsm

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// A replica's own images leave the files of its feeds where they are. An image that is sent to another replica gets them as an
// attachment, so that replica has the history from the moment at which it has the state. The files are newer than the image: the
// feed cuts them back, and the log brings the rest again.
//
// An attachment is its name and version, the number of files (u32), and for each its base, the length of its name, its size and 1
// if it has expired meanwhile (u32 each), its name and its bytes. A received image that is sent on has several; the last one counts.
const (
	attachmentName    = "MUSTATT"
	attachmentVersion = 1
	attachedHeadBytes = 4 * 4
	maxAttachedName   = 255
	maxAttachedBytes  = 64 << 20

	// receivedDir is where the files wait in the group's directory until their image is verified.
	receivedDir = "received"
)

// FeedFile is a file of one of a group's feeds.
type FeedFile struct {
	feed.File
	Base schema.BaseID
	feed *feed.Feed
}

// FeedFiles lists the files of all feeds, in order of their bases.
func (m *Machine) FeedFiles() (files []FeedFile) {
	lives := m.AllLive()
	for _, base := range slices.Sorted(maps.Keys(lives)) {
		if f := lives[base].Feed(); f != nil {
			for _, file := range f.Files() {
				files = append(files, FeedFile{file, base, f})
			}
		}
	}
	return files
}

// ReadFeedFile returns nil if the file has expired, or its base was dropped.
func (m *Machine) ReadFeedFile(f FeedFile) ([]byte, error) {
	content, err := f.feed.ReadFile(f.File)
	if m.Live(f.Base) == nil {
		return nil, nil
	}
	return content, err
}

// WriteFeedFile returns when the file is durable in a group's directory.
func WriteFeedFile(group string, base schema.BaseID, name string, content []byte) error {
	dir := feedDir(group, base)
	if name != filepath.Base(name) || !filepath.IsLocal(name) {
		return fmt.Errorf("%q is no name of a file of transitions", name)
	}
	if err := errors.Join(replica.MakeDir(group), replica.MakeDir(filepath.Dir(dir)), replica.MakeDir(dir)); err != nil {
		return err
	}
	return durable.ReplaceFile(filepath.Join(dir, name), content)
}

// Attachment implements replica.Attacher.
func (m *Machine) Attachment() (io.Reader, int64) {
	a := &attachment{machine: m, files: m.FeedFiles()}
	a.unread = binary.LittleEndian.AppendUint32(append([]byte(attachmentName), '0'+attachmentVersion), uint32(len(a.files)))
	size := int64(len(a.unread))
	for _, f := range a.files {
		size += attachedHeadBytes + int64(len(f.Name)) + f.Size
	}
	return a, size
}

// attachment has one file in memory at a time.
type attachment struct {
	machine *Machine
	unread  []byte
	files   []FeedFile
}

// Read implements io.Reader.
func (a *attachment) Read(p []byte) (int, error) {
	if len(a.unread) == 0 {
		if len(a.files) == 0 {
			return 0, io.EOF
		}
		f := a.files[0]
		expired := uint32(0)
		content, err := a.machine.ReadFeedFile(f)
		if errors.Is(err, feed.ErrClosed) {
			return 0, err
		}
		if err != nil { // the group needs the replica more than its history
			a.machine.cfg.Live.Feed.Logger.Warn("a file of transitions cannot be read; positions up to there expire on the new replica", "err", err)
		}
		if content == nil { // the size was promised
			content = make([]byte, f.Size)
			expired = 1
		}
		head, _ := binary.Append(nil, binary.LittleEndian, []uint32{uint32(f.Base), uint32(len(f.Name)), uint32(f.Size), expired}) // numbers never fail
		a.unread = slices.Concat(head, []byte(f.Name), content)
		a.files = a.files[1:]
	}
	n := copy(p, a.unread)
	a.unread = a.unread[n:]
	return n, nil
}

// readAttachments reads the rest of an image, and says whether it has staged files for adoptReceived.
func (m *Machine) readAttachments(r io.Reader) (received bool, err error) {
	if m.cfg.Live.Feed.Dir == "" {
		_, err := io.Copy(io.Discard, r)
		return false, err
	}
	staging := filepath.Join(m.cfg.Live.Feed.Dir, receivedDir)
	for ; ; received = true {
		head := make([]byte, len(attachmentName)+1+4)
		if _, err := io.ReadFull(r, head); err == io.EOF { // not errors.Is: damage may wrap it
			return received, nil
		} else if err != nil {
			return false, err
		}
		if _, err := replica.HeadVersion(head[:len(head)-4], attachmentName, attachmentVersion); err != nil {
			return false, err
		}
		// Only the last attachment counts, so the files of an earlier one go.
		if err := errors.Join(os.RemoveAll(staging), replica.MakeDir(feedsDir(staging))); err != nil {
			return false, err
		}
		for range binary.LittleEndian.Uint32(head[len(head)-4:]) {
			if err := readAttachedFile(r, staging); err != nil {
				return false, noEOF(err)
			}
		}
	}
}

func readAttachedFile(r io.Reader, into string) error {
	var head struct{ Base, NameLength, Size, Expired uint32 }
	if err := binary.Read(r, binary.LittleEndian, &head); err != nil {
		return err
	}
	if head.NameLength > maxAttachedName || head.Size > maxAttachedBytes {
		return fmt.Errorf("a file of transitions claims %d bytes and a name of %d", head.Size, head.NameLength)
	}
	body := make([]byte, head.NameLength+head.Size)
	if _, err := io.ReadFull(r, body); err != nil || head.Expired != 0 {
		return err
	}
	return WriteFeedFile(into, schema.BaseID(head.Base), string(body[:head.NameLength]), body[head.NameLength:])
}

// adoptReceived replaces all files of the feeds, which are closed: the old ones may have ids that were erased while the replica
// was away. After a crash the image is read again.
func (m *Machine) adoptReceived() error {
	group := m.cfg.Live.Feed.Dir
	if err := os.RemoveAll(feedsDir(group)); err != nil {
		return err
	}
	if err := os.Rename(feedsDir(filepath.Join(group, receivedDir)), feedsDir(group)); err != nil {
		return err
	}
	return durable.Sync(group)
}

// dropReceived removes the files that a Restore has staged, also one that a crash has interrupted.
func (m *Machine) dropReceived() {
	if group := m.cfg.Live.Feed.Dir; group != "" {
		if err := os.RemoveAll(filepath.Join(group, receivedDir)); err != nil {
			m.cfg.Live.Feed.Logger.Warn("received files of transitions could not be removed", "err", err)
		}
	}
}

// feedsDir returns the directory of all feeds in a group's directory.
func feedsDir(group string) string { return filepath.Dir(feedDir(group, 0)) }
