// Package intake owns how rows get into a base: batches in any format of engine/tabular, and the blocks of a COPY. It makes
// and widens the attributes and properties that rows need, rejects rows one by one, and lets a batch with a key take
// effect once. It does not know who sends them: frontends reach it through a session of cluster/api.
package intake
