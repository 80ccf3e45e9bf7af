package muster

import (
	"encoding/base64"
	"encoding/binary"
	"net/http"
	"strings"
	"sync"
	"time"
)

const (
	sessionHeader  = "Muster-Session"
	tokenVersion   = 1
	followWriteFor = 2 * time.Second
)

// session holds the token that lets a read see what the client has written. Answers of requests that run side by side come in any
// order, so their tokens are joined, not replaced.
type session struct {
	level string // as the caller has written it

	mu         sync.Mutex
	token      string
	incomplete bool // the token does not cover some write
	lastWrite  time.Time
}

func (s *session) isAt(level string) bool {
	return strings.HasPrefix(strings.ToLower(strings.TrimSpace(s.level)), level)
}

// noteWrite is called when a write has ended, in whatever way. The answer of a COPY has no token for its rows.
func (s *session) noteWrite(does effect) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastWrite = time.Now()
	s.incomplete = s.incomplete || does == copying
}

// consistency returns the level to ask for. Without a token for each write, only linearizable reads are sure to see them on any node.
func (s *session) consistency() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.incomplete && s.isAt("session") {
		return "linearizable"
	}
	return s.level
}

// followsWrite says whether a read should go where the writes go. These levels ignore the token, and another node may lag further.
func (s *session) followsWrite() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Since(s.lastWrite) < followWriteFor && (s.isAt("bounded") || s.isAt("local"))
}

func (s *session) get() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.token
}

func (s *session) follow(answer *http.Response) { s.join(answer.Header.Get(sessionHeader)) }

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
