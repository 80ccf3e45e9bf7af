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

// keyPrefix tells a key from a token, so that no login takes one for the other.
const keyPrefix = "msk_"

// NewKey returns a key for a source that is posted to, and the hash that the catalog keeps of it.
func NewKey() (key, hash string) {
	key = keyPrefix + rand.Text()
	return key, hashOf(key)
}

var anyKey = regexp.MustCompile(keyPrefix + `[A-Z2-7]{26,}`)

// withoutKeys hides the keys in a text. A message may bring the one that it is sent with.
func withoutKeys(text string) string {
	if !strings.Contains(text, keyPrefix) { // without a copy
		return text
	}
	return anyKey.ReplaceAllLiteralString(text, keyPrefix+"…")
}

func hashOf(key string) string { return hex.EncodeToString(auth.HashToken(key)) }

// ErrUnknownKey is the error of a key that opens no source of the kind asked for.
var ErrUnknownKey = errors.New("the key opens no source here")

// Open returns the source of a kind that a key opens, which must have the name unless that is empty. It asks the catalog's leader
// first: senders drop their data at ErrUnknownKey, so a node that cannot tell fails otherwise.
func (w *Writer) Open(ctx context.Context, key string, kind catalog.SourceKind, name string) (*catalog.Source, error) {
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

// Any says whether a source of any base passes a test. Before it says no, it asks the catalog's leader.
func (w *Writer) Any(ctx context.Context, test func(*catalog.Source) bool) bool {
	cat := w.node.Catalog()
	return slices.ContainsFunc(cat.AllSources(), test) || w.node.TrySyncCatalog(ctx) && slices.ContainsFunc(cat.AllSources(), test)
}

// UnknownKeys returns how many requests this node has refused for their key.
func (w *Writer) UnknownKeys() uint64 { return w.unknownKeys.Load() }

// burstSeconds is how many seconds' worth of its rate a source takes at once.
const burstSeconds = 10

// Admit says why a source takes no request of so many messages now. The request that uses up the rate passes, whatever its size.
func (w *Writer) Admit(src *catalog.Source, messages int) error {
	if src.Paused {
		return diag.New(diag.Unavailable, diag.Span{}, "the source is paused").WithHint("send the request again later")
	}
	if err := w.node.AdmitRows(); err != nil {
		return err
	}
	if len(src.Lists[OptionOrigins]) > 0 && w.node.MemoryIsLow() { // anybody has its key
		return diag.New(diag.Unavailable, diag.Span{}, "memory is filling up, and what is left of it is not for a source whose key pages publish")
	}
	perSecond := int64(intOption(src, optionRate, 0))
	if perSecond == 0 {
		return nil
	}
	limit, used := rate.Limit{Interval: time.Second / time.Duration(perSecond), Burst: burstSeconds * perSecond}, &w.Meter(src).rate
	if !limit.Take(used) {
		return diag.New(diag.Unavailable, diag.Span{}, "the source has used up its rate of %d messages a second", perSecond).WithHint("send the request again later")
	}
	limit.Refund(used, 1-int64(messages))
	return nil
}
