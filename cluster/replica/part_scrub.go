package replica

import "io"

// scrubEvery is after how many background images each shared file has been read once. A part of old events may never be written again,
// and a start reads only one copy. Unnoticed damage would then wait for that of the other.
const scrubEvery = 64

// scrubInTurn is called for each part of the previous image. It has a damaged copy count as missing, so that it is written anew.
func (s *partSink) scrubInTurn(p storedPart) {
	if s.scrubRound == 0 || (p.Root+s.scrubRound)%scrubEvery != 0 {
		return
	}
	for _, name := range p.copies() {
		if !s.present[name] {
			continue
		}
		if err := s.files.verifyCopy(p, name); err != nil {
			s.files.logger.Error("a file of a snapshot is damaged, and is written anew", "file", s.files.path(name), "err", err)
			delete(s.present, name)
		}
	}
}

func (f *partFiles) verifyCopy(p storedPart, name string) error {
	r := &partReader{files: f, part: p}
	defer r.close()
	if err := r.open(name); err != nil {
		return err
	}
	_, err := io.Copy(io.Discard, r.frames)
	return err
}
