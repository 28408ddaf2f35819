package schema_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/postgres/schema"
	"github.com/triggerd/triggerd/internal/testing/testpg"
)

const benchCards = 10_000

// benchSide is a database whose transactions are timed.
type benchSide struct {
	app, reader *testpg.Conn
	team        testpg.Team
	times       []time.Duration
}

// newBenchSide returns a database with a version of the schema, or without any if schemaSQL is empty.
func newBenchSide(b *testing.B, server *testpg.Server, schemaSQL string) *benchSide {
	b.Helper()
	db := server.New(b)
	side := &benchSide{app: db.Connect(b, testpg.App)}
	if schemaSQL == "" {
		db.Connect(b, testpg.Owner).Do(testpg.TablesSQL)
	} else {
		db.Connect(b, testpg.Owner).Do(schemaSQL + testpg.KanbanSQL)
	}
	side.team = testpg.NewTeam(side.app, benchCards)
	if schemaSQL != "" {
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

// benchScene is an update of some neighbouring cards.
type benchScene struct {
	name, set string
	cards     int
}

// measure times a person's transaction. It has four statements without parameters, as pgbench and most ORMs send them.
func (s *benchSide) measure(scene benchScene, round int) {
	first := round * 7919 % (benchCards - scene.cards + 1)
	where := "id = " + s.team.Cards[first]
	if scene.cards > 1 {
		where = fmt.Sprintf("id between %s and %s", s.team.Cards[first], s.team.Cards[first+scene.cards-1])
	}
	set := strings.NewReplacer("TODO", s.team.Todo, "DOING", s.team.Doing).Replace(scene.set)
	start := time.Now()
	s.app.Do("begin")
	s.app.Do("select set_config('triggerd.actor', 'ann', true)")
	s.app.Do(fmt.Sprintf("update task set %s where %s", set, where))
	s.app.Do("commit")
	s.times = append(s.times, time.Since(start))
	if scene.cards > 1 || round%50 == 0 {
		s.drain()
	}
}

func (s *benchSide) median() float64 {
	slices.Sort(s.times)
	return s.times[len(s.times)/2].Seconds() * 1000
}

// BenchmarkApplication times a person's transaction in three databases in turn: without the watches, with them, and with
// the schema of 0.12.0. The scene bulk needs far fewer rounds than the others, so scripts/bench runs it apart.
func BenchmarkApplication(b *testing.B) {
	released, err := os.ReadFile("testdata/0.12.0.sql")
	require.NoError(b, err)
	server := testpg.StartServer(b)
	without := newBenchSide(b, server, "")
	with := newBenchSide(b, server, schema.SQL())
	former := newBenchSide(b, server, string(released))
	sides := []*benchSide{without, with, former}
	admin := server.New(b).Connect(b, testpg.Admin)
	const moving = "list_id = case list_id when TODO then DOING else TODO end"
	round := 0
	for _, fsync := range []string{"on", "off"} {
		admin.Do("alter system set fsync = " + fsync)
		admin.Do("select pg_reload_conf()")
		for _, scene := range []benchScene{{"move", moving, 1}, {"ignored", "position = position + 1", 1}, {"bulk", moving, 2000}} {
			b.Run(scene.name+"/fsync="+fsync, func(b *testing.B) {
				for _, side := range sides {
					side.times = nil
				}
				for b.Loop() {
					round++
					for i := range sides {
						sides[(round+i)%len(sides)].measure(scene, round) // each side goes first equally often
					}
				}
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(without.median(), "ms-without")
				b.ReportMetric(with.median(), "ms-with")
				b.ReportMetric(former.median(), "ms-0.12.0")
				b.ReportMetric(with.median()/without.median(), "times")
				b.ReportMetric(with.median()/former.median(), "times-0.12.0")
			})
		}
	}
}
