// Package flightd owns Arrow Flight SQL: it turns gRPC calls into requests of an api.Session, and answers into record batches. It decides
// no rights and keeps nothing between calls, so each call of a client may go to another node. TLS and the limits of connections
// are package listener's.
//
// Arrow's flightsql server answers actions and SqlInfo. Its login middleware and its reader of uploads believe what they are sent,
// and are not used.
package flightd

import (
	"cmp"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	pb "github.com/apache/arrow/go/v17/arrow/flight/gen/flight"
	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/reflection"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/cluster/listener"
)

// Limits of the frontend.
const (
	maxUploadMessage   = 64 << 20
	maxRequest         = 8 << 20 // any other message; a handle holds a statement and its values
	maxCallerCalls     = 4096
	maxCalls           = maxCallerCalls + 1024 // one caller cannot shut the others out
	maxConnectionCalls = 256
	// streamWindow is what a client may send to a call that does not read. gRPC widens it for the message that a call waits for.
	streamWindow     = 128 << 10
	connectionWindow = 16 << 20
)

// Config describes the frontend.
type Config struct {
	Version string
	// Stall is how long a call waits for its client to send or take one message; default 1 minute.
	Stall time.Duration
	// UploadBytes bounds the messages of all clients that are arriving or being worked on; default 1 GiB.
	UploadBytes int64
	// Proxies are the networks whose x-forwarded-for names the client.
	Proxies []netip.Prefix
	// Exposed says that other machines may reach the frontend, so that calls without a valid login are paced.
	Exposed bool
	// Slow is the time from which a statement is logged; 0 logs none.
	Slow time.Duration
	// CurrentSlow, if not nil, is asked in place of Slow, which can then change while the frontend serves.
	CurrentSlow func() time.Duration
	Logger      *slog.Logger
}

func (c *Config) slow() time.Duration {
	if c.CurrentSlow != nil {
		return c.CurrentSlow()
	}
	return c.Slow
}

// Server is the frontend. Until Open it answers every call with UNAVAILABLE.
type Server struct {
	cfg       Config
	grpc      *grpc.Server
	service   atomic.Pointer[api.Service]
	draining  atomic.Bool
	uploads   budget
	callers   callers
	failures  *telemetry.FailureLog
	strangers listener.Strangers
	calls     chan struct{} // one element for each handler that runs
}

// New returns a frontend that does not listen yet.
func New(cfg Config) *Server {
	cfg.Stall, cfg.Logger = cmp.Or(cfg.Stall, time.Minute), cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	s := &Server{cfg: cfg, uploads: budget{limit: cmp.Or(cfg.UploadBytes, 1<<30)}, calls: make(chan struct{}, maxCalls)}
	s.failures = telemetry.NewFailureLog(cfg.Logger)
	s.grpc = grpc.NewServer(
		grpc.StreamInterceptor(s.intercept), grpc.ForceServerCodecV2(codec{encoding.GetCodecV2("proto")}),
		grpc.MaxRecvMsgSize(maxUploadMessage), grpc.MaxHeaderListSize(64<<10), grpc.MaxConcurrentStreams(maxConnectionCalls),
		grpc.StaticStreamWindowSize(streamWindow), grpc.StaticConnWindowSize(connectionWindow),
		grpc.WriteBufferSize(256<<10), grpc.ConnectionTimeout(min(cfg.Stall, 5*time.Second)),
		// Without the policy gRPC hangs up on clients that ping, as they must behind a load balancer.
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second, PermitWithoutStream: true}),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: 30 * time.Second, MaxConnectionIdle: 5 * time.Minute}),
	)
	services := streamsOnly{s.grpc}
	pb.RegisterFlightServiceServer(services, newService(cfg.Version))
	grpc_health_v1.RegisterHealthServer(services, grpc_health_v1.UnimplementedHealthServer{})
	reflection.Register(services)
	return s
}

// Open lets calls through to a service.
func (s *Server) Open(svc *api.Service) { s.service.Store(svc) }

// Serve takes connections, whose TLS handshake is done if they have one, until Stop.
func (s *Server) Serve(l net.Listener) error {
	return s.grpc.Serve(meteredListener{l, &s.uploads})
}

// Drain makes the health check fail, so that a load balancer looks elsewhere. Calls are still served.
func (s *Server) Drain() { s.draining.Store(true) }

// Stop takes no more calls, gives those that run some time, cancels the rest and waits for their handlers.
func (s *Server) Stop(grace time.Duration) {
	defer time.AfterFunc(grace, s.grpc.Stop).Stop()
	s.grpc.GracefulStop()
	for len(s.calls) > 0 {
		time.Sleep(time.Millisecond)
	}
}

// streamsOnly registers unary methods as streams, which are the same on the wire. gRPC reads the request of a unary method before
// any interceptor runs, so anybody could make the server hold messages without a login and without a deadline.
type streamsOnly struct{ *grpc.Server }

// RegisterService adds a service.
func (s streamsOnly) RegisterService(given *grpc.ServiceDesc, impl any) {
	desc := *given
	desc.Methods, desc.Streams = nil, slices.Clone(given.Streams)
	for _, method := range given.Methods {
		desc.Streams = append(desc.Streams, grpc.StreamDesc{StreamName: method.MethodName, ServerStreams: true, Handler: func(impl any, stream grpc.ServerStream) error {
			reply, err := method.Handler(impl, stream.Context(), stream.RecvMsg, nil)
			if err != nil {
				return err
			}
			return stream.SendMsg(reply)
		}})
	}
	s.Server.RegisterService(&desc, impl)
}

// health answers load balancers. intercept calls it without a login, and therefore without reading the request.
func (s *Server) health() *grpc_health_v1.HealthCheckResponse {
	if svc := s.service.Load(); svc == nil || s.draining.Load() || svc.Ready() != nil {
		return &grpc_health_v1.HealthCheckResponse{Status: grpc_health_v1.HealthCheckResponse_NOT_SERVING}
	}
	return &grpc_health_v1.HealthCheckResponse{Status: grpc_health_v1.HealthCheckResponse_SERVING}
}
