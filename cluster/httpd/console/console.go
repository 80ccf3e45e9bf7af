// Package console owns the files of the web console and the headers that they are served with. The console itself is the TypeScript
// project in cmd/console. It uses only the public routes of cluster/httpd, so this package knows neither logins nor data.
package console

import (
	"bytes"
	"crypto/rand"
	"embed"
	"fmt"
	"io/fs"
	"net/http"
	"path"
	"strconv"
	"strings"
	"sync"

	"github.com/zeebo/xxh3"
)

// built has the folder site if `make console` ran before the program was compiled.
//
//go:embed all:built
var built embed.FS

//go:embed absent.html
var absentPage []byte

const (
	indexPath = "/"
	// hashedFolder has the files whose names hold a hash of their content.
	hashedFolder = "/assets/"
	// nonceMark stands in the pages for the nonce, by which the editor and the controls may add styles.
	nonceMark = "MUSTER_NONCE"
	policy    = "default-src 'self'; style-src 'self' 'nonce-%s'; object-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
	htmlMedia = "text/html"
)

// mediaTypes does not come from package mime, whose answers depend on the machine.
var mediaTypes = map[string]string{".html": htmlMedia, ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml"}

// Site is a build of the console.
type Site struct {
	files map[string]*file // by the path of their URL
	built bool
}

type file struct {
	media   string
	content func() []byte
}

// Embedded returns the console that the program was compiled with.
var Embedded = sync.OnceValue(func() *Site {
	site, _ := fs.Sub(built, "built/site") // the name is valid
	return New(site)
})

// New returns the site of a build's files. Without an index.html it has one page, which says how to get the console.
func New(build fs.FS) *Site {
	s := &Site{files: map[string]*file{}}
	_ = fs.WalkDir(build, ".", func(name string, _ fs.DirEntry, err error) error { // it fails if there is no build
		if media := mediaTypes[path.Ext(name)]; media != "" {
			s.files["/"+strings.TrimSuffix(name, "index.html")] = &file{media, sync.OnceValue(func() []byte {
				content, _ := fs.ReadFile(build, name) // it is in memory, and was just listed
				return content
			})}
		}
		return err
	})
	if s.built = s.files[indexPath] != nil; !s.built {
		s.files[indexPath] = &file{htmlMedia, func() []byte { return absentPage }}
	}
	return s
}

// Built says whether the site has the console.
func (s *Site) Built() bool { return s.built }

// Serve answers a request for one of the site's files, and says whether it was one. Only a client that asks for HTML gets the page at /.
func (s *Site) Serve(w http.ResponseWriter, r *http.Request) bool {
	f, h := s.files[r.URL.Path], w.Header()
	if f == nil || r.Method != http.MethodGet && r.Method != http.MethodHead {
		return false
	}
	if r.URL.Path == indexPath {
		if h.Add("Vary", "Accept"); !strings.Contains(r.Header.Get("Accept"), htmlMedia) {
			return false
		}
	}
	content, nonce := f.content(), rand.Text()
	h.Set("Content-Type", f.media+"; charset=utf-8")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-cache")
	switch {
	case f.media == htmlMedia: // it has no ETag, because a kept page would have another nonce than its policy
		content = bytes.ReplaceAll(content, []byte(nonceMark), []byte(nonce))
		h.Set("Content-Security-Policy", fmt.Sprintf(policy, nonce))
		h.Set("Referrer-Policy", "same-origin")
	case strings.HasPrefix(r.URL.Path, hashedFolder):
		h.Set("Cache-Control", "public, max-age=31536000, immutable")
	default:
		tag := fmt.Sprintf(`W/"%x"`, xxh3.Hash(content)) // weak, because it stands for every compression
		if h.Set("ETag", tag); strings.Contains(r.Header.Get("If-None-Match"), tag) {
			w.WriteHeader(http.StatusNotModified)
			return true
		}
	}
	h.Set("Content-Length", strconv.Itoa(len(content)))
	_, _ = w.Write(content) // the client is gone: nothing is left to tell it
	return true
}
