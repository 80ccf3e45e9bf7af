// Package readtest has only tests: a cluster must answer through any node as one node does.
package readtest
