package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/node"
)

// maybeShared returns those of some addresses that have several holders, and perhaps a few more. The channel must be indexed.
func (ch *channel) maybeShared(ctx context.Context, keys []int64) (map[int64]bool, error) {
	shared, err := node.MaybeShared(linearizable(ctx), ch.node, ch.schema(), ch.definition, keys)
	isShared := make(map[int64]bool, len(shared))
	for _, key := range shared {
		isShared[key] = true
	}
	return isShared, err
}

// readHolders is holders with what the channel sees of them. It leaves out the addresses with fewer than so many. A nil channel
// finds none.
func (ch *channel) readHolders(ctx context.Context, keys []int64, fewest int) (_ map[int64][]contact, ids []string, err error) {
	keys = slices.DeleteFunc(keys, func(key int64) bool { return key == 0 })
	if ch == nil || len(keys) == 0 {
		return nil, nil, nil
	}
	if fewest > 1 && ch.isIndexed() {
		keys, err = node.MaybeShared(linearizable(ctx), ch.node, ch.schema(), ch.definition, keys)
		if err != nil {
			return nil, nil, err
		}
	}
	holders, err := ch.holders(ctx, keys)
	if err != nil {
		return nil, nil, err
	}
	for _, some := range holders {
		if len(some) >= fewest {
			ids = append(ids, some...)
		}
	}
	contacts, err := ch.read(ctx, ids)
	byAddress := map[int64][]contact{}
	for _, c := range contacts {
		if c.Address.Key != 0 {
			byAddress[c.Address.Key] = append(byAddress[c.Address.Key], c)
		}
	}
	return byAddress, ids, err
}
