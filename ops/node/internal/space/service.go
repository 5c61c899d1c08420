package space

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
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

const (
	measureTimeout = 15 * time.Second
	// replicaGrace is how much longer than the main site an off-site replica may take to answer.
	replicaGrace = time.Second
)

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
	Self    cluster.ServerID
	DataDir string
	// BodyDisk is the body directory if it is on another file system than DataDir; default: it is not.
	BodyDisk     string
	MinFreeBytes int64
	// DiskSpace returns the free and the total bytes of the file system that has a path.
	DiskSpace    func(path string) (free, total uint64, err error)
	Cluster      Cluster
	Replica      Replica
	Bodies       func() blob.Usage
	CompactState func(context.Context) error
	// CatchingUp reports whether the node is copying mail that the cluster already had.
	CatchingUp func() bool
	NameOf     func(cluster.ServerID) string
	Logger     *slog.Logger
}

// Service answers the admin methods "space" and "space.free", and watches the disk.
type Service struct {
	cfg        Config
	reporting  chan struct{} // holds a token while the state is read for a report
	truncating sync.Mutex
	history    history
}

// New creates the service and registers its calls between nodes.
func New(cfg Config) *Service {
	s := &Service{cfg: cfg, reporting: make(chan struct{}, 1)}
	s.cfg.Logger = cfg.Logger.With("pkg", "space")
	s.loadHistory()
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
	role    store.Role
	result  T
	failure string
}

// specialRole returns the name of the member's role, or "" for a store node.
func (a answer[T]) specialRole() string {
	if a.role == store.RoleStore {
		return ""
	}
	return a.role.String()
}

// askAll calls all members at once, and returns their answers in the order of their names. It waits
// only briefly for off-site replicas.
func askAll[T any](ctx context.Context, s *Service, method string, timeout time.Duration) []answer[T] {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	members := s.cfg.Cluster.Configuration().Servers
	answers := make([]answer[T], len(members))
	var mainSite, replicas sync.WaitGroup
	for i, m := range members {
		a, calls := &answers[i], &mainSite
		if a.name, a.role = s.cfg.NameOf(m.ID), s.roleOf(m.ID); a.role == store.RoleReplica && m.ID != s.cfg.Self {
			calls = &replicas
		}
		calls.Go(func() {
			raw, err := s.cfg.Cluster.Call(ctx, m.ID, method, nil)
			if err == nil {
				err = json.Unmarshal(raw, &a.result)
			}
			if a.failure = describeFailure(err); a.role == store.RoleReplica && errors.Is(err, context.Canceled) {
				a.failure = "the off-site replica did not respond in time; run the command there"
			}
		})
	}
	mainSite.Wait()
	defer time.AfterFunc(replicaGrace, cancel).Stop()
	replicas.Wait()
	slices.SortFunc(answers, func(a, b answer[T]) int { return cmp.Compare(a.name, b.name) })
	return answers
}

func (s *Service) roleOf(id cluster.ServerID) store.Role {
	v := s.cfg.Replica.View()
	defer v.Close()
	role, _ := v.Role(store.ServerID(id)) // a member with an unreadable record counts as a store node
	return role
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
