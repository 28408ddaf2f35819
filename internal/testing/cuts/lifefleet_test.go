//go:build soak

package cuts

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// lifeFaults are the faults of TestSoakLife. With diesBefore and diesAfter, the replica is killed.
var lifeFaults = []kind{refused, unsent, repeated, diesBefore, diesAfter}

// cutFleet is three replicas of the binary behind a load balancer. Each reaches MongoDB through its own proxy.
type cutFleet struct {
	chaos.Fleet
	store      *boardmongo.Store
	url, token string
	proxies    [3]*proxy
	replicas   [3]atomic.Pointer[chaos.Replica]
	started    atomic.Int32
}

func newCutFleet(t *testing.T) *cutFleet {
	t.Helper()
	f := &cutFleet{store: testdb.Store(t)}
	f.Store = f.store
	f.Flags = []string{"--mongo-uri", testdb.URI(t), "--database", f.store.Database().Name()}
	f.Env = []string{"TRIGGERD_SEAL_KEY=" + seal.NewKey()}
	f.url = chaos.Front(t, func(*http.Request) *chaos.Replica { return f.replicas[rand.N(len(f.replicas))].Load() }).URL
	out, errOut, code := chaos.Run(t, f.Env, append([]string{"tokens", "create", "mona", "--role", "admin"}, f.Flags...)...)
	require.Zero(t, code, errOut)
	f.token = strings.TrimSpace(out)
	for i := range f.replicas {
		f.proxies[i] = newProxy(t, f.store.Hosts())
		f.start(t, i)
	}
	return f
}

func (f *cutFleet) start(t *testing.T, i int) {
	t.Helper()
	f.proxies[i].begin(cut{})
	f.replicas[i].Store(chaos.Serve(t, f.Env, fmt.Sprint("replica", f.started.Add(1)),
		"--mongo-uri", "mongodb://"+f.proxies[i].listener.Addr().String()+"/?directConnection=true", "--database", f.store.Database().Name(),
		"--public-url", f.url, "--github-every", "15s", "--hole-wait", "500ms",
		"--lease", "6s", "--attempt-deadline", "5s", "--http-timeout", "4s", "--retry-base", "50ms", "--retry-cap", "1s"))
}

// disturb cuts commands of each replica until ctx ends. It returns how many faults of each kind hit a command.
func (f *cutFleet) disturb(ctx context.Context, t *testing.T, random *rand.Rand) map[kind]int {
	t.Helper()
	var mu sync.Mutex
	var all sync.WaitGroup
	faults := make(map[kind]int)
	for i := range f.replicas {
		random := rand.New(rand.NewPCG(random.Uint64(), 0))
		all.Go(func() {
			for ctx.Err() == nil {
				// Each life of a replica has several cuts, and ends at a command.
				round := slices.Repeat([]kind{refused, unsent, repeated}, 3)
				for _, k := range append(round, []kind{diesBefore, diesAfter}[random.IntN(2)]) {
					if f.inject(ctx, t, i, k, random) {
						mu.Lock()
						faults[k]++
						mu.Unlock()
					}
				}
			}
		})
	}
	all.Wait()
	return faults
}

// inject cuts one of the next commands of a replica, and reports whether it did before ctx ended.
func (f *cutFleet) inject(ctx context.Context, t *testing.T, i int, k kind, random *rand.Rand) bool {
	t.Helper()
	p := f.proxies[i]
	p.begin(cut{})
	for ctx.Err() == nil {
		time.Sleep(300 * time.Millisecond)
		command := pickCommand(p.counts(), random)
		if command == "" {
			continue
		}
		p.begin(cut{command: command, number: 1, kind: k})
		for deadline := time.Now().Add(time.Second); !p.isHit() && time.Now().Before(deadline); {
			time.Sleep(5 * time.Millisecond)
		}
		if !p.disarm() {
			continue
		}
		if k == diesBefore || k == diesAfter {
			f.replicas[i].Load().Kill()
			f.start(t, i)
		}
		return true
	}
	return false
}

// disarm withdraws the proxy's cut, and reports whether it has hit a command.
func (p *proxy) disarm() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut = cut{}
	return p.hit
}

// pickCommand returns one of the commands that a replica has just sent, mostly a write; "" if there is none.
func pickCommand(seen map[string]int, random *rand.Rand) string {
	var commands []string
	for command := range seen {
		weight := 1
		if name, _, _ := strings.Cut(command, " "); slices.Contains([]string{"insert", "update", "findAndModify"}, name) {
			weight = 5
		}
		commands = append(commands, slices.Repeat([]string{command}, weight)...)
	}
	if len(commands) == 0 {
		return ""
	}
	slices.Sort(commands)
	return commands[random.IntN(len(commands))]
}
