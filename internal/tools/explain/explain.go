// Package explain asks MongoDB which indexes a command uses, and whether it scans.
package explain

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"
	"go.mongodb.org/mongo-driver/v2/mongo"
)

// Body returns a command that finds the same documents as e, to be explained. For a
// read that is the command itself, without the driver's fields. For a write it is a find with
// the filter of the first write of the batch.
// Body returns nil for commands that find nothing.
func Body(e *event.CommandStartedEvent) (body bson.D) {
	find := func(filter bson.RawValue) bson.D {
		return bson.D{
			{Key: "find", Value: e.Command.Lookup(e.CommandName).StringValue()}, {Key: "filter", Value: bson.Raw(slices.Clone(filter.Value))},
		}
	}
	switch e.CommandName {
	case "find", "aggregate":
		_ = bson.Unmarshal(slices.Clone(e.Command), &body)
		body = slices.DeleteFunc(body, fromDriver)
	case "findAndModify":
		body = find(e.Command.Lookup("query"))
	case "update":
		body = find(e.Command.Lookup("updates", "0", "q"))
	case "delete":
		body = find(e.Command.Lookup("deletes", "0", "q"))
	}
	return body
}

// fromDriver reports whether the driver adds the field to commands. Some of these fields, such as
// $clusterTime, differ each time that a command is sent.
func fromDriver(field bson.E) bool {
	return strings.HasPrefix(field.Key, "$") ||
		slices.Contains([]string{"lsid", "txnNumber", "maxTimeMS", "readConcern", "writeConcern"}, field.Key)
}

// Plan is how a server would find the documents of a command.
type Plan struct {
	Indexes []string // names
	Scans   []string
	Sorts   bool // in memory
	Read    int  // documents
}

func (p Plan) String() string {
	s := strings.Join(append(slices.Clone(p.Indexes), p.Scans...), ", ")
	if p.Sorts {
		s += ", then sorts"
	}
	return s
}

// Command has the server execute a command, usually one from Body, and returns its plan.
func Command(ctx context.Context, db *mongo.Database, body bson.D) (p Plan, err error) {
	var answer bson.D
	err = db.RunCommand(ctx, bson.D{{Key: "explain", Value: body}, {Key: "verbosity", Value: "executionStats"}}).Decode(&answer)
	if err != nil {
		return p, fmt.Errorf("explain: %w", err)
	}
	p.read(answer)
	return p, nil
}

func documentsRead(stats any) int {
	fields, _ := stats.(bson.D)
	for _, e := range fields {
		if n, ok := e.Value.(int32); ok && e.Key == "totalDocsExamined" {
			return int(n)
		}
	}
	return 0
}

func (p *Plan) read(v any) {
	switch v := v.(type) {
	case bson.A:
		for _, e := range v {
			p.read(e)
		}
	case bson.D:
		stage, index, bounds := "", "", ""
		for _, e := range v {
			switch text := fmt.Sprint(e.Value); e.Key {
			case "stage":
				stage = text
			case "indexName":
				index = text
			case "indexBounds":
				if fields, ok := e.Value.(bson.D); ok && len(fields) > 0 {
					bounds = fmt.Sprint(fields[0].Value)
				}
			case "executionStats":
				p.Read += documentsRead(e.Value)
				continue // its stages are those of the plan
			case "rejectedPlans", "command":
				continue // not part of the chosen plan
			}
			p.read(e.Value)
		}
		switch stage {
		case "IDHACK", "EXPRESS_IXSCAN", "EXPRESS_CLUSTERED_IXSCAN", "CLUSTERED_IXSCAN":
			if index == "" { // MongoDB 8.0 and newer name the index if it is another one
				index = "_id_"
			}
		case "COLLSCAN":
			p.Scans = append(p.Scans, stage)
		case "SORT":
			p.Sorts = true
		}
		if index != "" && !slices.Contains(p.Indexes, index) {
			p.Indexes = append(p.Indexes, index)
		}
		// Reading a whole index is a scan, too.
		if strings.Contains(bounds, "[MinKey, MaxKey]") {
			p.Scans = append(p.Scans, "all of "+index)
		}
	}
}
