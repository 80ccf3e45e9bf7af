package replica

import (
	"io"
	"os"
)

// imageReader reads an image as one stream: the state file, with each part at its offset. Each file is verified before its last bytes are
// handed out.
type imageReader struct {
	manifest *manifest
	files    *partFiles // nil in memory
	// held has files that were deleted while the image was open. partFiles.mu guards it.
	held map[string]*os.File

	stateFile io.Closer
	state     *frameReader
	offset    uint64       // in the state file's payload
	parts     []storedPart // that are still to come
	part      *partReader  // nil while the state file is read
	err       error        // final
	buffer    []byte       // see partReader

	// standIns are read in the place of the parts with these names, and are used up by that.
	standIns map[string][]byte
}

func (s *imageStore) read(id string, m *manifest) (_ *imageReader, err error) {
	r := &imageReader{manifest: m, files: s.parts, parts: m.parts, held: map[string]*os.File{}}
	// The reader is registered before the state file is open: if that file is still there, no sweep has taken a part.
	if r.files != nil {
		r.files.mu.Lock()
		r.files.readers[r] = true
		r.files.mu.Unlock()
	}
	file, err := s.fs.state(id)
	if err != nil {
		r.releaseParts()
		return nil, err
	}
	r.stateFile = file
	r.state = newFrameReader(file, m.stateSummary)
	return r, nil
}

// omit leaves out the parts for which has is true, and returns their bytes. It is called before the first Read.
func (r *imageReader) omit(has []bool) (bytes int64) {
	r.parts = nil
	for i, p := range r.manifest.parts {
		if i < len(has) && has[i] {
			bytes += int64(p.Bytes)
		} else {
			r.parts = append(r.parts, p)
		}
	}
	return bytes
}

// Read implements io.Reader.
func (r *imageReader) Read(p []byte) (n int, _ error) {
	for n == 0 && r.err == nil && len(p) > 0 {
		n, r.err = r.readOneFile(p)
	}
	return n, r.err
}

func (r *imageReader) readOneFile(p []byte) (int, error) {
	if r.part == nil && len(r.parts) > 0 && r.parts[0].Offset == r.offset {
		if _, isGivenUp := r.standIns[r.parts[0].Name]; isGivenUp {
			return r.readStandIn(p), nil
		}
		r.part = &partReader{files: r.files, part: r.parts[0], held: r.held, buffer: r.buffer}
		r.parts = r.parts[1:]
	}
	if r.part != nil {
		n, err := r.part.Read(p)
		if err == io.EOF { //nolint:errorlint // damage may wrap it
			r.part.close()
			r.buffer = r.part.buffer
			r.part = nil
			err = nil
		}
		return n, err
	}
	if len(r.parts) > 0 {
		p = p[:min(uint64(len(p)), r.parts[0].Offset-r.offset)]
	}
	n, err := r.state.Read(p)
	r.offset += uint64(n)
	return n, err
}

func (r *imageReader) readStandIn(p []byte) int {
	name := r.parts[0].Name
	n := copy(p, r.standIns[name])
	r.standIns[name] = r.standIns[name][n:]
	if len(r.standIns[name]) == 0 {
		r.parts = r.parts[1:]
	}
	return n
}

// Close implements io.Closer. It may be called twice.
func (r *imageReader) Close() error {
	if r.part != nil {
		r.part.close()
	}
	r.releaseParts()
	return r.stateFile.Close()
}

func (r *imageReader) releaseParts() {
	if r.files == nil {
		return
	}
	r.files.mu.Lock()
	defer r.files.mu.Unlock()
	delete(r.files.readers, r)
	for _, file := range r.held {
		if file != nil {
			file.Close()
		}
	}
	clear(r.held)
}
