package main

import "github.com/musterdb/muster/cluster/webhook"

// triggerFlags are the options about triggers that serve and demo share.
type triggerFlags struct {
	TriggerHosts []string `help:"Allowlist of loopback, private or link-local hosts for trigger webhooks and Kafka brokers." placeholder:"HOST[:PORT]" env:"MUSTER_TRIGGER_HOSTS"`
}

func (f triggerFlags) guard() (webhook.Guard, error) {
	g, err := webhook.NewGuard(f.TriggerHosts)
	if err != nil {
		return g, usagef("--trigger-hosts: %v", err)
	}
	return g, nil
}
