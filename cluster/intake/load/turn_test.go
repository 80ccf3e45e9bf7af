package load

import (
	"fmt"
	"net/http"
	"path"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func TestOverlappingFilesAtOnce(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
		if r.URL.Query().Has("load") { // the others would compare meanwhile
			time.Sleep(100 * time.Millisecond)
		}
		handler.ServeHTTP(w, r)
	})
	for _, last := range []int{200, 400} { // the first night creates the type
		var loads sync.WaitGroup
		for i := range 3 {
			file := s.file(fmt.Sprint(i, ".csv"), head+orders(0, last-10*i))
			loads.Go(func() { s.says("COPY buy FROM '" + file + "'") })
		}
		loads.Go(func() { s.upload(copyBuy, head+orders(0, last)) })
		loads.Wait()
		s.has(last)
	}
}

func TestLoadThatLostItsTurnComparesAgain(t *testing.T) {
	t.Parallel()
	s := newShop(t, createBuy)
	s.file("o.csv", head+orders(0, 300))
	s.file("retry.csv", head+orders(0, 200))
	var overtaken atomic.Bool
	s.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
		if overtaken.Load() { // even if a renewal comes in between
			s.stalled.Add(int64(11 * time.Second))
		}
		if path.Base(r.URL.Path) == "advance" && !overtaken.Swap(true) {
			s.says("COPY buy FROM '@/retry.csv'", "200 rows in")
		}
		handler.ServeHTTP(w, r)
	})
	s.says(copyBuy, "100 new, 200 already in")
	s.has(300)
}
