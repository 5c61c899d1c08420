package space

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
)

// The calls between nodes.
const (
	methodMeasure  = "space/measure"
	methodFree     = "space/free"
	methodCaughtUp = "space/caught-up"
)

const measureTimeout = 15 * time.Second

// Cluster is this node's part in the cluster.
type Cluster interface {
	Configuration() cluster.Configuration
	Call(ctx context.Context, to cluster.ServerID, method string, req []byte) ([]byte, error)
	Handle(method string, h func(context.Context, cluster.ServerID, []byte) ([]byte, error))
	TruncateLog(keep uint64) error
}

// Replica is this node's copy of the mail.
type Replica interface {
	View() *state.View
	ReadBarrier(context.Context) error
	DiskThreshold() (bytes int64, low bool)
	FreeSpace(context.Context) (replica.Obstacles, error)
}

// Config has the parts that a Service uses. All fields without a default are required.
type Config struct {
	DataDir      string
	MinFreeBytes int64
	// ReserveBytes bounds the reserve file; default 32 MiB. It must cover a flush of the state.
	ReserveBytes int64
	// DiskSpace returns the free and the total bytes of the file system that has a path.
	DiskSpace    func(path string) (free, total uint64, err error)
	Cluster      Cluster
	Replica      Replica
	Bodies       func() blob.Usage
	CompactState func(context.Context) error
	NameOf       func(cluster.ServerID) string
	Logger       *slog.Logger
}

// Service answers the admin methods "space" and "space.free", and watches the disk.
type Service struct {
	cfg        Config
	reporting  chan struct{} // holds a token while the state is read for a report
	truncating sync.Mutex
}

// New creates the service and registers its calls between nodes.
func New(cfg Config) *Service {
	s := &Service{cfg: cfg, reporting: make(chan struct{}, 1)}
	s.cfg.Logger = cfg.Logger.With("pkg", "space")
	serve(cfg.Cluster, methodMeasure, func(context.Context) (admin.NodeSpace, error) { return s.measure() })
	serve(cfg.Cluster, methodFree, s.freeHere)
	serve(cfg.Cluster, methodCaughtUp, func(ctx context.Context) (admin.Empty, error) {
		return admin.Empty{}, cfg.Replica.ReadBarrier(ctx)
	})
	return s
}

// Register adds the methods to the admin API.
func (s *Service) Register(server *admin.Server) {
	admin.HandleLong(server, "space", s.report)
	admin.HandleLong(server, "space.free", s.free)
	server.Describe(
		admin.Method{Name: "space", Summary: "Show what uses the disk space of each node", Effect: admin.Reads, Who: admin.SiteAdmins},
		admin.Method{Name: "space.free", Summary: "Free unused disk space on all nodes, without deleting mail", Effect: admin.Repairs, Who: admin.SiteAdmins},
	)
}

func serve[T any](c Cluster, method string, f func(context.Context) (T, error)) {
	c.Handle(method, func(ctx context.Context, _ cluster.ServerID, _ []byte) ([]byte, error) {
		res, err := f(ctx)
		if err != nil {
			return nil, err
		}
		return json.Marshal(res)
	})
}

// answer is a member's result of a call, or why there is none.
type answer[T any] struct {
	name    string
	result  T
	failure string
}

// askAll calls all members at once, and returns their answers in the order of their names.
func askAll[T any](ctx context.Context, s *Service, method string, timeout time.Duration) []answer[T] {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	members := s.cfg.Cluster.Configuration().Servers
	answers := make([]answer[T], len(members))
	var calls sync.WaitGroup
	for i, m := range members {
		calls.Go(func() {
			a := &answers[i]
			a.name = s.cfg.NameOf(m.ID)
			raw, err := s.cfg.Cluster.Call(ctx, m.ID, method, nil)
			if err == nil {
				err = json.Unmarshal(raw, &a.result)
			}
			a.failure = describeFailure(err)
		})
	}
	calls.Wait()
	slices.SortFunc(answers, func(a, b answer[T]) int { return cmp.Compare(a.name, b.name) })
	return answers
}

func describeFailure(err error) string {
	switch {
	case err == nil:
		return ""
	case cluster.IsUnknownMethod(err):
		return "the node runs an older version of Quorumail; upgrade it"
	}
	return "the node is down or did not respond: " + err.Error()
}
