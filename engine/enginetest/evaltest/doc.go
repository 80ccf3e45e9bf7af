// Package evaltest owns what the tests of eval, rows and groupby share: a random shard with its model, and random plans.
// The model is plain slices of contacts and events. It is asked one contact at a time through engine/scalar, by a row
// that scans all of the contact's events for every question. Only tests import the package.
package evaltest
