package lineartest

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"time"

	"github.com/google/uuid"
)

func userData(user any) Object { return pick(user, "id", "name", "email", "url") }

// issueData returns an issue as webhooks have it. They name its creator only by id, although the schema
// allows an object.
func issueData(issue Object) Object {
	data := pick(issue, "id", "identifier", "number", "url", "title", "createdAt", "updatedAt", "archivedAt", "trashed", "botActor")
	labels := []Object{}
	for _, l := range issue["labels"].([]Object) {
		labels = append(labels, Object{"id": l["id"], "name": l["name"], "parentId": idOf(l["parent"])})
	}
	maps.Copy(data, Object{
		"labelIds": labelIDs(issue), "labels": labels,
		"teamId": idOf(issue["team"]), "team": pick(issue["team"], "id", "key", "name"),
		"stateId": idOf(issue["state"]), "state": pick(issue["state"], "id", "name", "type"),
		"assigneeId": idOf(issue["assignee"]), "creatorId": idOf(issue["creator"]), "externalUserCreatorId": nil,
	})
	maps.Copy(data, planningData(issue))
	if issue["description"] != nil {
		data["description"] = issue["description"]
	}
	if issue["dueDate"] != nil {
		data["dueDate"] = issue["dueDate"]
	}
	if data["assigneeId"] != nil {
		data["assignee"] = userData(issue["assignee"])
	}
	return data
}

func commentData(issue, comment Object) Object {
	data := pick(comment, "id", "body", "url", "createdAt", "editedAt", "botActor")
	maps.Copy(data, Object{
		"issueId": issue["id"], "issue": pick(issueData(issue), "id", "identifier", "teamId", "team", "title", "url"),
		"userId": idOf(comment["user"]), "user": userData(comment["user"]), "externalUserId": nil,
	})
	return data
}

func (s *Server) notify(kind, action string, data, from Object) {
	actor := userData(s.users[0])
	actor["type"] = "user"
	payload := Object{"type": kind, "action": action, "actor": actor, "createdAt": s.clock, "data": data, "url": data["url"], "organizationId": "acme"}
	if from != nil {
		payload["updatedFrom"] = from
	}
	if kind == "Comment" {
		delete(data, "url")
	}
	s.outbox = append(s.outbox, payload)
}

// Flush passes the signed webhooks since its previous call to a function.
func (s *Server) Flush(secret string, each func(header http.Header, body []byte)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, payload := range s.outbox {
		payload["webhookTimestamp"] = time.Now().UnixMilli()
		body, _ := json.Marshal(payload)
		mac := hmac.New(sha256.New, []byte(secret))
		mac.Write(body)
		each(http.Header{
			"Content-Type": {"application/json; charset=utf-8"}, "Linear-Delivery": {uuid.NewString()},
			"Linear-Event": {fmt.Sprint(payload["type"])}, "Linear-Signature": {hex.EncodeToString(mac.Sum(nil))},
		}, body)
	}
	s.outbox = nil
}
