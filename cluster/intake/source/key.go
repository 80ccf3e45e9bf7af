package source

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/rate"
	"github.com/musterdb/muster/query/diag"
)

// keyPrefix begins every write key. It tells a key from a user's token, so that neither is accepted for the other.
const keyPrefix = "msk_"

// NewKey returns a new write key for a tracking or webhook source, and its hash. The catalog stores only the hash.
func NewKey() (key, hash string) {
	key = keyPrefix + rand.Text()
	return key, hashOf(key)
}

var anyKey = regexp.MustCompile(keyPrefix + `[A-Z2-7]{26,}`)

// withoutKeys redacts the write keys in a text. A message may contain the key that it was sent with.
func withoutKeys(text string) string {
	if !strings.Contains(text, keyPrefix) { // the usual case, without a copy
		return text
	}
	return anyKey.ReplaceAllLiteralString(text, keyPrefix+"…")
}

func hashOf(key string) string { return hex.EncodeToString(auth.HashToken(key)) }

// ErrUnknownKey says that no source of the requested kind has the key.
var ErrUnknownKey = errors.New("the key opens no source here")

// Open authenticates a write key, and returns its source. That must be of the given kind, and have the given name unless that is empty.
func (w *Writer) Open(ctx context.Context, key string, kind catalog.SourceKind, name string) (*catalog.Source, error) {
	// Catch up with the catalog's leader first. Senders drop their data when a key is refused, so a lagging node must not refuse a new key.
	// If it cannot catch up, it fails with an error that senders retry.
	if err := Patiently(ctx, func() error { return w.node.SyncCatalog(ctx) }); err != nil {
		return nil, err
	}
	src := w.node.Catalog().SourceWithKey(hashOf(key), w.Now())
	if src == nil || src.Kind != kind || name != "" && src.Name != name {
		if key != "" || kind != catalog.Webhook { // SNS sends each request without its key first
			w.unknownKeys.Add(1)
		}
		return nil, ErrUnknownKey
	}
	return src, nil
}

// Any says whether a source of any base passes a test. Before it says no, it tries to catch up with the catalog's leader.
func (w *Writer) Any(ctx context.Context, test func(*catalog.Source) bool) bool {
	cat := w.node.Catalog()
	return slices.ContainsFunc(cat.AllSources(), test) || w.node.TrySyncCatalog(ctx) && slices.ContainsFunc(cat.AllSources(), test)
}

// UnknownKeys returns how many requests this node has refused for their key.
func (w *Writer) UnknownKeys() uint64 { return w.unknownKeys.Load() }

// burstSeconds is the size of a source's token bucket, in seconds of its rate.
const burstSeconds = 10

// Admit returns an error if a source cannot take a request with this many messages now: it is paused, memory is low, or its
// rate is used up.
func (w *Writer) Admit(src *catalog.Source, messages int) error {
	if src.Paused {
		return diag.New(diag.Unavailable, diag.Span{}, "the source is paused").WithHint("send the request again later")
	}
	// A source with origins is used by web pages, so anybody has its key. It is shed first.
	if len(src.Lists[OptionOrigins]) > 0 && w.node.MemoryIsLow() {
		return diag.New(diag.Unavailable, diag.Span{}, "memory is filling up, and what is left of it is not for a source whose key pages publish")
	}
	perSecond := int64(intOption(src, optionRate, 0))
	if perSecond == 0 {
		return nil
	}
	limit := rate.Limit{Interval: time.Second / time.Duration(perSecond), Burst: burstSeconds * perSecond}
	used := &w.Meter(src).rate
	// One token admits the request, so that one which is larger than the bucket can pass at all.
	if !limit.Take(used) {
		return diag.New(diag.Unavailable, diag.Span{}, "the source has used up its rate of %d messages a second", perSecond).WithHint("send the request again later")
	}
	// A negative refund charges the other messages. The bucket may go into debt.
	limit.Refund(used, 1-int64(messages))
	return nil
}
