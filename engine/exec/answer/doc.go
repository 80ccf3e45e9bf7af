// Package answer owns how one answer is made of the partial answers of many shards: rows are merged in their order,
// groups are joined, counts are added, and what leaves is cut into Arrow records of bounded size. It looks at no shard,
// so whoever has the parts can join them, wherever they come from.
//
// The answer is the same whatever the order in which the parts come in, and however a base is spread.
package answer
