package muster

import (
	"encoding/base64"
	"encoding/binary"
	"sync"
)

const (
	sessionHeader = "Muster-Session"
	tokenVersion  = 1
)

// session holds the token that lets a read see what the client has written. Answers of requests that run side by side come in any
// order, so their tokens are joined, not replaced.
type session struct {
	mu    sync.Mutex
	token string
}

func (s *session) get() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.token
}

func (s *session) join(token string) {
	if token == "" {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if ours, theirs := indexes(s.token), indexes(token); len(ours) > 0 && len(ours) == len(theirs) {
		raw := []byte{tokenVersion}
		for group := range ours {
			raw = binary.AppendUvarint(raw, max(ours[group], theirs[group]))
		}
		token = base64.RawURLEncoding.EncodeToString(raw)
	}
	s.token = token
}

// indexes returns the log index of each group, or nothing for a token of another form.
func indexes(token string) (all []uint64) {
	raw, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil || len(raw) == 0 || raw[0] != tokenVersion {
		return nil
	}
	for raw = raw[1:]; len(raw) > 0; {
		index, n := binary.Uvarint(raw)
		if n <= 0 {
			return nil
		}
		all, raw = append(all, index), raw[n:]
	}
	return all
}
