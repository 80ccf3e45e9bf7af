package affinity

// Messages are short in all tests, so that few values take many rounds.
func init() { messageBytes = 200 }
