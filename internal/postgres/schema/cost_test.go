package schema_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/testpg"
)

const benchCards = 10_000

// benchSide is a database whose transactions are timed.
type benchSide struct {
	app, reader *testpg.Conn
	team        testpg.Team
	times       []time.Duration
}

func newBenchSide(b *testing.B, server *testpg.Server, isWatched bool) *benchSide {
	b.Helper()
	db := server.Kanban(b)
	side := &benchSide{app: db.Connect(b, testpg.App)}
	if !isWatched {
		db.Connect(b, testpg.Owner).Do("drop schema triggerd cascade")
	}
	side.team = testpg.NewTeam(side.app, benchCards)
	if isWatched {
		side.reader = db.Connect(b, testpg.Reader)
		side.app.Do("select triggerd.import($1)", side.team.ID)
	}
	side.drain()
	db.Connect(b, testpg.Admin).Do("vacuum analyze")
	return side
}

func (s *benchSide) drain() {
	for s.reader != nil && testpg.Value[bool](s.reader, "select handled > 0 or has_changes from triggerd.collect()") {
		s.reader.Do("select triggerd.done(array(select id from triggerd.read(1000, 8000000)))")
	}
}

func (s *benchSide) median() float64 {
	slices.Sort(s.times)
	return s.times[len(s.times)/2].Seconds() * 1000
}

// BenchmarkApplication times a person's transaction with and without the watches, in turns. The transaction has four
// statements without parameters, as pgbench and most ORMs send them.
func BenchmarkApplication(b *testing.B) {
	server := testpg.StartServer(b)
	sides := []*benchSide{newBenchSide(b, server, false), newBenchSide(b, server, true)}
	admin := server.New(b).Connect(b, testpg.Admin)
	updates := 0
	for _, fsync := range []string{"on", "off"} {
		admin.Do("alter system set fsync = " + fsync)
		admin.Do("select pg_reload_conf()")
		for _, scene := range []struct{ name, set string }{
			{"move", "list_id = case list_id when TODO then DOING else TODO end"},
			{"ignored", "position = position + 1"},
		} {
			b.Run(scene.name+"/fsync="+fsync, func(b *testing.B) {
				for _, side := range sides {
					side.times = nil
				}
				for b.Loop() {
					updates++
					for _, side := range sides {
						set := strings.NewReplacer("TODO", side.team.Todo, "DOING", side.team.Doing).Replace(scene.set)
						start := time.Now()
						side.app.Do("begin")
						side.app.Do("select set_config('triggerd.actor', 'ann', true)")
						side.app.Do(fmt.Sprintf("update task set %s where id = %s", set, side.team.Cards[updates*7919%benchCards]))
						side.app.Do("commit")
						side.times = append(side.times, time.Since(start))
						if updates%50 == 0 {
							side.drain()
						}
					}
				}
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(sides[0].median(), "ms-without")
				b.ReportMetric(sides[1].median(), "ms-with")
				b.ReportMetric(sides[1].median()/sides[0].median(), "times")
			})
		}
	}
}
