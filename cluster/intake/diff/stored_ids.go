package diff

import (
	"context"

	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/storage/change"
)

// FindIDs returns how the rows for a target find the contacts that are stored under another form of their ids.
func FindIDs(ask Ask, target string, exactIDs bool) ingest.FindIDs {
	other := identity.AsWritten
	if exactIDs {
		other = identity.AsPlain
	}
	return func(ctx context.Context, ids change.Strings) ([]bool, error) {
		q := idsQuestion(AskContacts, target, ids)
		q.ExactIDs = exactIDs
		answer, err := ask(ctx, q)
		if err != nil || answer.OnlyPlainIDs {
			return nil, err
		}
		found := make([]bool, len(answer.Contacts))
		for i, spelling := range answer.Contacts {
			found[i] = spelling == other
		}
		return found, nil
	}
}
