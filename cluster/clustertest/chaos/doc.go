// Package chaos tests and measures clusters of real processes from the outside, through the command line and HTTP.
// It runs on Linux. The nodes reach each other through proxies on loopback, which cut, delay and reset connections.
//
// Clients write and read during every fault. At the end of each test, every acknowledged write must be there once,
// no other write twice, the history must be linearizable, and the replicas must be equal.
//
// The environment decides what runs:
//
//	MUSTER_CHAOS=1           all tests, with all rounds and their time bounds; without it, a few short ones
//	MUSTER_CHAOS_SCALE=0.2   a fifth of the rounds and durations
//	MUSTER_CHAOS_SLACK=3     three times the time bounds, for a busy machine
//	MUSTER_KILL_GUARDS=100   so many rounds of kills under triggers with guards
//	MUSTER_SHOP_WEEKS=52     the shop's year with so many weeks, also on three nodes
//	MUSTER_WORLD_HISTORIES=5 so many histories of the simulation, on one node and on three
//	MUSTER_SOAK_CLUSTER=1h   everything at once for so long, in search of leaks
//	MUSTER_HANDBOOK=1        the operators' handbook and an upgrade by it, in network namespaces; as root
//	MUSTER_ALERTS=1          the rules for Prometheus, on the metrics of real faults
//	MUSTER_KAFKA=1000000     so many events from a real Kafka through MUSTER_KAFKA_KILLS kills, their rate, and a real Debezium
//	MUSTER_KAFKA_JARS=DIR    the jars of testdata/kafka/pom.xml, in place of asking Maven
//	MUSTER_SEED=7            the random choices of an earlier run
//	MUSTER_BINARY=FILE       this binary in place of one built from the tree; also MUSTER_BINARY_NEXT, _PREVIOUS, _BEFORE_ZONES and _SINGLE
//	MUSTER_BENCH_CLUSTER=N   the measurements, with N contacts
package chaos
