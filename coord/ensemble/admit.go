package ensemble

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
)

// This file adds an etcd member for a slot (an address that can host a member) that joins an ensemble. The existing
// members may refuse etcd's own call for adding a member, so the slot's process sends an HTTP join request to one of
// them. The request succeeds only if the ensemble should have a member at the slot's address, and if the process at
// that address has really sent the request. The receiving member checks this by calling that process back.

// A joinRequest asks a voter to add an etcd member at the sender's address, which is in the field Slot.
type joinRequest struct {
	Slot     string `json:"slot"`
	Ensemble ID     `json:"ensemble"`

	// Token is a random value by which the sender recognizes its request when the voter calls back to verify it.
	Token string `json:"token"`
}

// A joinResponse is a voter's answer to an accepted request to join the ensemble. It has what the new member needs to
// start.
type joinResponse struct {
	Member ID `json:"member"`

	// Initial maps the names of all members to their peer URLs. The new member needs it for its first start.
	Initial map[string]string `json:"initial"`

	// Open is set if the ensemble already accepts writes.
	Open bool `json:"open"`
}

// joinConfirmPath is the HTTP path at which a voter calls back the address in a join request, to verify that the
// request came from there.
const joinConfirmPath = slotPath + "/application"

// joinConfirmTimeout is how long a voter waits for the sender of a join request to confirm that it has sent it.
const joinConfirmTimeout = time.Second

// addMemberTimeout is the timeout for adding a member, which takes several changes to the ensemble. It is generous
// because a timeout is costly: the next attempt would first have to remove the member that the interrupted attempt may
// have added.
const addMemberTimeout = 4 * changeTimeout

// maxJoinRequestBytes is the size limit for the body of a request to join the ensemble.
const maxJoinRequestBytes = 4 << 10

// requestToJoin asks one voter of ensemble after the other to add an etcd member at this host's address, until one
// does.
func (h *slotHost) requestToJoin(ctx context.Context, s observedState, ensemble ID) (*joinResponse, error) {
	a := joinRequest{Slot: h.String(), Ensemble: ensemble, Token: rand.Text()}
	h.joinToken.Store(&a.Token)
	defer h.joinToken.Store(nil)
	err := fmt.Errorf("no member of ensemble %s answers", ensemble)
	for _, slot := range voterSlotsInTouchWithQuorum(s.answers, ensemble) {
		var admitted *joinResponse
		if admitted, err = a.send(ctx, h.client, slot); err == nil {
			return admitted, nil
		}
		err = fmt.Errorf("ask %s for a member: %w", slot, err)
	}
	return nil, err
}

func (a *joinRequest) send(ctx context.Context, client *http.Client, to Slot) (*joinResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchSlotStateTimeout+joinConfirmTimeout+addMemberTimeout)
	defer cancel()
	text, err := json.Marshal(a)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+to.Addr()+slotPath, bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswerBytes))
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		return nil, errors.New(strings.TrimSpace(string(answer)))
	}
	admitted := &joinResponse{}
	return admitted, json.Unmarshal(answer, admitted)
}

// handleJoinConfirmation tells a voter whether the token in r belongs to this process's pending request to join the
// ensemble.
func (h *slotHost) handleJoinConfirmation(w http.ResponseWriter, r *http.Request) {
	if token := h.joinToken.Load(); token == nil || *token != r.URL.Query().Get("token") {
		http.Error(w, "there is no such application", http.StatusNotFound)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// confirmWithSender calls slot back, and returns an error unless it confirms that it has sent the join request a.
func (a *joinRequest) confirmWithSender(ctx context.Context, slot Slot, client *http.Client) error {
	defer client.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(ctx, joinConfirmTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet,
		"http://"+slot.Addr()+joinConfirmPath+"?token="+url.QueryEscape(a.Token), nil)
	if err != nil {
		return err
	}
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusNoContent {
		return errors.New(resp.Status)
	}
	return nil
}

// handleJoinRequest serves the HTTP request with which another machine asks to join the ensemble.
func (f *clientPortServer) handleJoinRequest(w http.ResponseWriter, r *http.Request) {
	var a joinRequest
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxJoinRequestBytes)).Decode(&a); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	admitted, err := f.admitSlot(r.Context(), a)
	if err != nil {
		http.Error(w, err.Error(), http.StatusForbidden)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(admitted) // fails if the client has disconnected
}

// admitSlot adds a learner at the address in the join request a, if the ensemble wants a member there, and the process
// at that address confirms that it has sent the request.
func (f *clientPortServer) admitSlot(ctx context.Context, a joinRequest) (*joinResponse, error) {
	slot, err := parseSlot(a.Slot)
	if err != nil {
		return nil, err
	}
	e := f.readEnsemble(ctx)
	switch {
	case e.ID != a.Ensemble || !e.Serves:
		return nil, fmt.Errorf("ensemble %s has no majority here", a.Ensemble)
	case !e.shouldHaveMemberAt(slot.String()):
		return nil, fmt.Errorf("the ensemble wants no member at %s", slot)
	}

	// Adding a member removes any earlier member at the same address, so a forged or stale request must be refused
	// first.
	if err := a.confirmWithSender(ctx, slot, newSlotHTTPClient(f.certs, !e.Encrypted)); err != nil {
		return nil, fmt.Errorf("%s does not confirm the request: %w", slot, err)
	}
	f.addMemberMu.Lock() // etcd may ignore a change of membership while another is in progress
	defer f.addMemberMu.Unlock()
	c := &ensembleClient{v3client.New(f.server)}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, addMemberTimeout)
	defer cancel()
	id, members, err := c.addMember(ctx, &e, slot)
	if err != nil {
		return nil, err
	}

	// Read openKey again, because the ensemble may have begun to accept writes since e was read. If it has, the joining
	// slot must record at once that it has joined for good (see Record.Permanent).
	opened, err := c.Get(ctx, openKey, clientv3.WithCountOnly())
	if err != nil {
		return nil, err
	}
	return &joinResponse{Member: id, Initial: members, Open: opened.Count > 0}, nil
}
