package main

// flightFlags say where Arrow Flight SQL is served.
type flightFlags struct {
	Flight string `help:"Address of a port for Arrow Flight SQL alone, or off. Without it Flight SQL shares the port of --http." placeholder:"HOST:PORT" env:"MUSTER_FLIGHT"`
}

// address returns that of Flight's own port, or "".
func (f *flightFlags) address() string {
	if f.Flight == "off" {
		return ""
	}
	return f.Flight
}
