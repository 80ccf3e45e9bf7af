package source

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

// Resent is what Resend has done, in messages.
type Resent struct {
	Stored uint64 // they are no longer parked
	Parked uint64 // they still do not fit, or were cut when they were parked
}

// Resending takes the place of parking while parked messages are sent again: it collects the texts of those that still do not fit.
type Resending struct {
	failed map[string]bool
}

// Resender writes parked messages as the protocol of their source does, under a Resending.
type Resender func(ctx context.Context, w *Writer, src *catalog.Source, messages []string, as *Resending) error

// resentAtOnce is how many parked messages are written together: 8 MiB at most.
const resentAtOnce = 256

// parkedMessage is a message with its place in an annex.
type parkedMessage struct {
	place parkedPlace
	text  string
}

// Resend writes the parked messages of a source again, the oldest first, and drops those that now fit. Each is dropped only after
// it is stored, so a call that is cut off loses none.
func (w *Writer) Resend(ctx context.Context, src *catalog.Source, send Resender) (done Resent, _ error) {
	_, annex, err := w.bases(src)
	if err != nil {
		return done, err
	}
	if err := w.node.NeedVersion(catalog.VersionOfOrder); err != nil {
		return done, err
	}
	var page []parkedMessage
	const text = "SELECT contact, event_id, message FROM parked WHERE source = $1 ORDER BY time"
	err = w.eachRow(ctx, annex, text, []schema.Value{intValue(src.ID)}, func(r []schema.Value) error {
		if r[2].S == "" || strings.HasSuffix(r[2].S, cutMark) {
			done.Parked++
			return nil
		}
		page = append(page, parkedMessage{parkedPlace{r[0].S, uint64(r[1].I)}, r[2].S})
		if len(page) < resentAtOnce {
			return nil
		}
		defer func() { page = nil }()
		return w.resendPage(ctx, src, annex, send, page, &done)
	})
	if err == nil && len(page) > 0 {
		err = w.resendPage(ctx, src, annex, send, page, &done)
	}
	return done, err
}

func (w *Writer) resendPage(ctx context.Context, src *catalog.Source, annex *schema.Schema, send Resender, page []parkedMessage, done *Resent) error {
	texts := make([]string, len(page))
	for i, m := range page {
		texts[i] = m.text
	}
	as := &Resending{failed: map[string]bool{}}
	if err := send(ctx, w, src, texts, as); err != nil {
		return err
	}
	var stored []parkedPlace
	for _, m := range page {
		if !as.failed[m.text] {
			stored = append(stored, m.place)
		}
	}
	for text := range as.failed {
		if !slices.Contains(texts, text) { // such as a shard's refusal, which does not say whose it is
			stored = nil
		}
	}
	done.Stored += uint64(len(stored))
	done.Parked += uint64(len(page) - len(stored))
	if len(stored) == 0 {
		return nil
	}
	where, values := placesCondition(stored)
	_, err := w.dropParked(ctx, src, annex, where, values)
	return err
}

// placesCondition returns the condition that holds for the parked messages in some places, and its parameters.
func placesCondition(places []parkedPlace) (string, []schema.Value) {
	var terms []string
	var values []schema.Value
	for _, place := range places {
		terms = append(terms, fmt.Sprintf("(contact = $%d AND event_id = $%d)", len(values)+1, len(values)+2))
		values = append(values, textValue(place.contact), schema.Value{Kind: schema.KindKey, I: int64(place.id)})
	}
	return strings.Join(terms, " OR "), values
}
