package resilience

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// bodyAt is the offset of the document in a message of MongoDB's protocol.
const bodyAt = 21

// repeatingDialer opens connections on which each find repeats its first document, within its limit.
type repeatingDialer struct{ repeated atomic.Int64 }

func (d *repeatingDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return &repeatingConn{Conn: conn, dialer: d}, nil
}

type repeatingConn struct {
	net.Conn
	dialer   *repeatingDialer
	find     bson.Raw // the command that awaits its response, if it is a find
	response bytes.Buffer
}

func (c *repeatingConn) Write(message []byte) (int, error) {
	c.find = nil
	if command := bson.Raw(message[bodyAt:]); bytes.HasPrefix(command[4:], []byte("\x02find\x00")) {
		c.find = slices.Clone(command)
	}
	return c.Conn.Write(message)
}

func (c *repeatingConn) Read(p []byte) (int, error) {
	if c.find != nil {
		if err := c.rewriteResponse(); err != nil {
			return 0, err
		}
	}
	if c.response.Len() > 0 {
		return c.response.Read(p)
	}
	return c.Conn.Read(p)
}

func (c *repeatingConn) rewriteResponse() error {
	limit, _ := c.find.Lookup("limit").AsInt64OK()
	c.find = nil
	header := make([]byte, bodyAt)
	if _, err := io.ReadFull(c.Conn, header); err != nil {
		return err
	}
	body := make([]byte, binary.LittleEndian.Uint32(header)-bodyAt)
	if _, err := io.ReadFull(c.Conn, body); err != nil {
		return err
	}
	var reply struct {
		Cursor struct {
			FirstBatch []bson.Raw `bson:"firstBatch"`
			Rest       bson.M     `bson:",inline"`
		} `bson:"cursor"`
		Rest bson.M `bson:",inline"`
	}
	if err := bson.Unmarshal(body, &reply); err != nil {
		return err
	}
	if docs := reply.Cursor.FirstBatch; len(docs) > 1 {
		c.dialer.repeated.Add(1)
		full := int64(len(docs)) == limit
		reply.Cursor.FirstBatch = slices.Concat(docs[:1], docs)
		if full {
			reply.Cursor.FirstBatch = reply.Cursor.FirstBatch[:limit]
		}
	}
	body, err := bson.Marshal(reply)
	binary.LittleEndian.PutUint32(header, uint32(bodyAt+len(body)))
	c.response.Write(slices.Concat(header, body))
	return err
}

func idsOf(rows []trigger.Effect, err error) (ids []string, _ error) {
	for i := range rows {
		ids = append(ids, rows[i].ID)
	}
	return ids, err
}

// A repeat neither appears in a list nor shortens it, which its caller would take for the end.
func TestMongo_ListsHaveNoRepeats(t *testing.T) {
	const stored = 5
	ctx := t.Context()
	plain := testdb.Store(t)
	var rows []trigger.Effect
	people := enginetest.NewReplica(plain, "people", nil)
	for n := range stored {
		people.CreateCard(t, tenant, fmt.Sprint("c", n))
		people.Schedule(t, fmt.Sprint("s", n), "bot", "* * * * *")
		at := plain.Now().Add(time.Duration(n-stored) * time.Second)
		rows = append(rows, trigger.Effect{
			TenantID: tenant, ID: trigger.EventID(tenant, int64(n+1)) + "|s", Kind: trigger.KindLaunch, State: trigger.StatePending,
			Lane: trigger.LaneBot("bot"), OrderKey: "line", NotBefore: at, AnnounceAt: at,
		})
	}
	_, err := plain.EffectMaterialize(ctx, tenant, rows)
	require.NoError(t, err)

	dialer := new(repeatingDialer)
	client, err := mongo.Connect(options.Client().ApplyURI(testdb.URI(t)).SetDialer(dialer))
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Disconnect(ctx)) }()
	repeating, err := boardmongo.Connect(ctx, boardmongo.Params{Client: client, Database: plain.Database().Name(), Quiet: true})
	require.NoError(t, err)

	later := plain.Now().Add(time.Hour)
	for name, list := range map[string]func(s *boardmongo.Store, limit int) ([]string, error){
		"EffectList": func(s *boardmongo.Store, limit int) ([]string, error) {
			return idsOf(s.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, LanePrefix: trigger.LaneBot(""), Limit: limit}))
		},
		"EffectsUnannounced": func(s *boardmongo.Store, limit int) ([]string, error) {
			return idsOf(s.EffectsUnannounced(ctx, later, limit))
		},
		"EffectsInLine": func(s *boardmongo.Store, limit int) ([]string, error) {
			return idsOf(s.EffectsInLine(ctx, tenant, "line", limit))
		},
		"EffectsInLines": func(s *boardmongo.Store, limit int) ([]string, error) {
			lines, err := s.EffectsInLines(ctx, tenant, []string{"line"}, limit)
			return idsOf(lines["line"], err)
		},
		"SchedulesDue": func(s *boardmongo.Store, limit int) (ids []string, _ error) {
			keys, err := s.SchedulesDue(ctx, later, limit)
			for _, key := range keys {
				ids = append(ids, key.SubscriptionID)
			}
			return ids, err
		},
		"CardList": func(s *boardmongo.Store, limit int) (ids []string, _ error) {
			page, err := s.CardList(ctx, tracker.CardListParams{TenantID: tenant, BoardID: "b1", Limit: limit})
			for i := range page.Cards {
				ids = append(ids, page.Cards[i].ID)
			}
			return ids, err
		},
	} {
		t.Run(name, func(t *testing.T) {
			for _, limit := range []int{2, stored, 100} {
				want, err := list(plain, limit)
				require.NoError(t, err)
				require.Len(t, want, min(limit, stored))
				before := dialer.repeated.Load()
				got, err := list(repeating, limit)
				require.NoError(t, err)
				require.Greater(t, dialer.repeated.Load(), before, "no document was repeated")
				require.Equal(t, want, got, "with the limit %d", limit)
			}
		})
	}
}
