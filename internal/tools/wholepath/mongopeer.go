package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"sync"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/mongo/readconcern"
	"go.mongodb.org/mongo-driver/v2/mongo/writeconcern"
)

type m = bson.M

// connectMongo connects with the concerns that triggerd uses. It initiates a new replica set.
func connectMongo(ctx context.Context) (*mongo.Client, error) {
	if *mongoURI == "" {
		return nil, errors.New("set -mongo")
	}
	return connectMongoAt(ctx, *mongoURI)
}

// connectMongoAt waits until a server accepts writes. It initiates a new replica set.
func connectMongoAt(ctx context.Context, uri string) (*mongo.Client, error) {
	c, err := mongo.Connect(options.Client().ApplyURI(uri).SetReadConcern(readconcern.Majority()).
		SetWriteConcern(&writeconcern.WriteConcern{W: "majority", Journal: new(true)}))
	for try := 0; err == nil && try < 300; try++ {
		var hello struct {
			Primary bool `bson:"isWritablePrimary"`
			New     bool `bson:"isreplicaset"`
		}
		if err = c.Database("admin").RunCommand(ctx, m{"hello": 1}).Decode(&hello); hello.Primary {
			return c, nil
		}
		if hello.New {
			_ = c.Database("admin").RunCommand(ctx, m{"replSetInitiate": m{}}).Err()
		}
		time.Sleep(100 * time.Millisecond)
	}
	return nil, errors.Join(errors.New("MongoDB has no primary"), err)
}

// mongoPeer is one of two designs. Neither recovers from a crash: they only show what the commands cost.
//
// floor writes the card with the launch that it owes, launches, and writes the result.
//
// outbox is the plain design: update the card, take a seq, insert the event; a tail for each tenant
// upserts a row and moves the cursor; workers claim a row, launch, and mark it done. Tails and
// workers are woken in memory, and never poll.
type mongoPeer struct {
	cards, heads, events, rows *mongo.Collection
	tails                      sync.Map // a channel that wakes the tail, by tenant
	due                        chan struct{}
}

type record struct {
	ID          string `bson:"_id"`
	Seq, Cursor int64
	Card        peerCard
}

var after = options.FindOneAndUpdate().SetReturnDocument(options.After)

func openMongoPeer(ctx context.Context, database string) (peerStore, error) {
	c, err := connectMongo(ctx)
	if err != nil {
		return nil, err
	}
	db := c.Database(database)
	p := &mongoPeer{cards: db.Collection("cards"), heads: db.Collection("heads"), events: db.Collection("events"), rows: db.Collection("rows"), due: make(chan struct{}, 1<<20)}
	index := func(c *mongo.Collection, fields ...string) {
		var keys bson.D
		for _, f := range fields {
			keys = append(keys, bson.E{Key: f, Value: 1})
		}
		must(c.Indexes().CreateOne(ctx, mongo.IndexModel{Keys: keys}))
	}
	index(p.cards, "tenant", "column", "position")
	index(p.rows, "state", "not_before")
	for range 16 {
		go p.work(ctx)
	}
	return p, nil
}

func (p *mongoPeer) close() {}

func (p *mongoPeer) create(ctx context.Context, c peerCard) error {
	_, err := p.cards.InsertOne(ctx, c)
	return err
}

func (p *mongoPeer) move(ctx context.Context, tenant, id, column string) (c peerCard, err error) {
	ctx = context.WithoutCancel(ctx)
	update := m{"$set": m{"column": column, "position": time.Now(), "owes": true}, "$inc": m{"rev": 1}}
	if err := p.cards.FindOneAndUpdate(ctx, m{"_id": id}, update, after).Decode(&c); err != nil {
		return c, err
	}
	if *peer == "floor" {
		go func() { must(p.cards.UpdateByID(ctx, id, m{"$set": m{"owes": false, "run": must(launch(ctx, c))}})) }()
		return c, nil
	}
	var head record
	if err := p.heads.FindOneAndUpdate(ctx, m{"_id": tenant}, m{"$inc": m{"seq": 1, "cursor": 0}}, after, options.FindOneAndUpdate().SetUpsert(true)).Decode(&head); err != nil {
		return c, err
	}
	if _, err := p.events.InsertOne(ctx, record{ID: eventID(tenant, head.Seq), Seq: head.Seq, Card: c}); err != nil {
		return c, err
	}
	wake, running := p.tails.LoadOrStore(tenant, make(chan struct{}, 1))
	if !running {
		go p.tail(ctx, tenant, head.Cursor, wake.(chan struct{}))
	}
	select {
	case wake.(chan struct{}) <- struct{}{}:
	default:
	}
	return c, nil
}

func eventID(tenant string, seq int64) string { return fmt.Sprintf("%s/%012d", tenant, seq) }

func (p *mongoPeer) tail(ctx context.Context, tenant string, cursor int64, wake chan struct{}) {
	for range wake {
		var events []record
		found := must(p.events.Find(ctx, m{"_id": m{"$gt": eventID(tenant, cursor), "$lt": tenant + "0"}}, options.Find().SetSort(m{"_id": 1})))
		must(0, found.All(ctx, &events))
		was := cursor
		for _, e := range events {
			if e.Seq != cursor+1 {
				break
			}
			row := m{"$setOnInsert": m{"state": "pending", "not_before": time.Now(), "card": e.Card}}
			if must(p.rows.UpdateByID(ctx, e.ID+"|rule", row, options.UpdateOne().SetUpsert(true))).UpsertedCount > 0 {
				p.due <- struct{}{}
			}
			cursor++
		}
		if cursor > was {
			must(p.heads.UpdateOne(ctx, m{"_id": tenant, "cursor": was}, m{"$set": m{"cursor": cursor}}))
		}
	}
}

func (p *mongoPeer) work(ctx context.Context) {
	for range p.due {
		var row record
		claim, err := bson.NewObjectID(), mongo.ErrNoDocuments
		for errors.Is(err, mongo.ErrNoDocuments) {
			err = p.rows.FindOneAndUpdate(ctx, m{"state": "pending", "not_before": m{"$lte": time.Now()}},
				m{"$set": m{"state": "claimed", "claim": claim, "not_before": time.Now().Add(2 * time.Minute)}}).Decode(&row)
		}
		run := must(launch(ctx, must(row.Card, err)))
		must(p.rows.UpdateOne(ctx, m{"_id": row.ID, "claim": claim}, m{"$set": m{"state": "done", "run": run}}))
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}
