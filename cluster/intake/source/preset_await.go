package source

import (
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/systembase"
	"github.com/musterdb/muster/storage/schema"
)

// Providers keep no order, so a charge or a consent to text messages may come before its customer, and a dispute before its charge. Such
// a record is parked with a reason that names what it waits for, and is sent again when that comes. Both requests write first and then
// look for the other, so if they race, one of them finds it. The reasons are stored, and must not change.

func awaitsCustomer(id string) string {
	return fmt.Sprintf("the contact is empty, and the customer %.100q is not known; the record is stored when they are", id)
}

func awaitsCharge(id string) string {
	return fmt.Sprintf("the charge %.100q is not known; the record is stored when it is", id)
}

func awaitsFailedRefund(charge string) string {
	return fmt.Sprintf("the refunds of the charge %.100q had this sum at another time; the record is stored if one of them has failed", charge)
}

func (w *presetWrite) await(msg *providerMessage, reason string) {
	w.parkMessage(msg, msg.Owner, reason)
	parked := &w.parked[len(w.parked)-1]
	parked.Key = reason + parked.Message
	parked.awaits = true
	w.awaited = append(w.awaited, reason)
}

// noteArrivals lists the reasons that the stored messages may have removed.
func (w *presetWrite) noteArrivals() {
	for _, msg := range w.messages {
		if msg.isDone {
			continue
		}
		w.noteCustomer(msg)
		if msg.Entity.ID != "" && w.NeedsEarlier {
			w.awaited = append(w.awaited, awaitsCharge(msg.Entity.ID), awaitsFailedRefund(msg.Entity.ID))
		}
	}
}

// noteCustomer has the records sent again that wait for the customer of a message, whose contact is known now.
func (w *presetWrite) noteCustomer(msg *providerMessage) {
	mayBeAwaited := w.NeedsEarlier || w.prefersAddress()
	if mayBeAwaited && msg.Customer != "" {
		w.awaited = append(w.awaited, awaitsCustomer(msg.Customer))
	}
}

// resendAwaiting writes the records again that are parked for some reasons, and then those that have waited for these.
func (w *Writer) resendAwaiting(ctx context.Context, src *catalog.Source, reasons []string) error {
	send := func(ctx context.Context, w *Writer, src *catalog.Source, messages []string, as *Resending) error {
		b := Block{Clock: w.Now(), Resending: as}
		for _, m := range messages {
			b.Records = append(b.Records, []byte(m))
		}
		m, err := w.writeBlock(ctx, src, &b)
		if err == nil {
			reasons = append(reasons, m.awaited...)
		}
		return err
	}
	tried := map[string]bool{}
	for len(reasons) > 0 {
		var stored uint64
		distinct := slices.Compact(slices.Sorted(slices.Values(reasons)))
		reasons = nil
		for page := range slices.Chunk(distinct, idsPerScan) {
			values := make([]schema.Value, len(page))
			for i, reason := range page {
				values[i] = textValue(reason)
				tried[reason] = true
			}
			done, err := w.resendWhere(ctx, src, send, "reason IN "+systembase.Placeholders(1, len(page)), values)
			if err != nil {
				return err
			}
			stored += done.Stored
		}
		if stored == 0 {
			reasons = slices.DeleteFunc(reasons, func(reason string) bool { return tried[reason] })
		}
	}
	return nil
}
