package served

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// Server is a benchmark's process of muster serve, with a data folder of its own.
type Server struct {
	*Process
	Dir    string
	client *http.Client
}

// Start starts a server, and returns when it serves.
func Start(program string, options ...string) (*Server, error) {
	dir, err := os.MkdirTemp("", "muster-bench-")
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(program, append([]string{"serve", "--data", dir, "--http", "127.0.0.1:0", "--log", "error"}, options...)...)
	cmd.Stderr = os.Stderr
	process, err := Serve(cmd)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return &Server{Process: process, Dir: dir, client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 1024}}}, nil
}

// Stop kills the server and removes its folder.
func (s *Server) Stop() error {
	s.Kill()
	return os.RemoveAll(s.Dir)
}

// Post returns the answer to a request, or an error unless its status is 200.
func (s *Server) Post(path, contentType string, body []byte) (string, error) {
	res, err := s.client.Post(s.URL+path, contentType, bytes.NewReader(body))
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	answer, err := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s: %s", path, res.Status, answer)
	}
	return string(answer), err
}

// Query returns the answer to a statement as CSV.
func (s *Server) Query(base, statement string) (string, error) {
	return s.Post("/v1/query?format=csv&base="+base, "text/plain", []byte(statement))
}

// ProcessorTime returns what the server has computed so far, in the kernel and outside of it. It needs /proc.
func (s *Server) ProcessorTime() (time.Duration, error) {
	const tick = 10 * time.Millisecond
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", s.PID()))
	if err != nil {
		return 0, err
	}
	afterName := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	user, badUser := strconv.Atoi(afterName[11])
	system, badSystem := strconv.Atoi(afterName[12])
	return time.Duration(user+system) * tick, errors.Join(badUser, badSystem)
}
