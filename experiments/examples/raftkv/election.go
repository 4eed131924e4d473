package main

import (
	"context"
	"log"
	"math/rand/v2"
	"time"
)

// electionTimeout is the shortest wait for a leader. The longest is twice that.
const electionTimeout = 300 * time.Millisecond

// VoteRequest asks for a vote, and describes the end of the candidate's log.
type VoteRequest struct {
	Term      int
	Candidate string
	LastIndex int
	LastTerm  int
}

// VoteReply answers a VoteRequest.
type VoteReply struct {
	Term    int
	Granted bool
}

func (r *Raft) resetElectionTimer() {
	r.electionDeadline = time.Now().Add(electionTimeout + rand.N(electionTimeout))
}

func (r *Raft) runElectionTimer() {
	for {
		r.mu.Lock()
		if !time.Now().Before(r.electionDeadline) {
			r.resetElectionTimer()
			if r.role != leader {
				r.startElection()
			}
		}
		wait := time.Until(r.electionDeadline)
		r.mu.Unlock()
		time.Sleep(min(wait, electionTimeout)) // a reset may move the deadline closer
	}
}

func (r *Raft) startElection() {
	r.term++
	r.role, r.votedFor = candidate, r.name
	r.persist()
	request := VoteRequest{Term: r.term, Candidate: r.name, LastIndex: r.log.lastIndex(), LastTerm: r.log.lastTerm()}
	votes := 0
	countVote := func() {
		votes++
		if r.role == candidate && r.isMajority(votes) {
			r.becomeLeader()
		}
	}
	countVote()
	for _, p := range r.peers {
		go func() {
			reply, err := call[VoteRequest, VoteReply](context.Background(), p, "Raft.RequestVote", request)
			if err != nil {
				return
			}
			r.mu.Lock()
			defer r.mu.Unlock()
			r.observeTerm(reply.Term)
			// Another election may have begun while the lock was released.
			if reply.Granted && r.term == request.Term {
				countVote()
			}
		}()
	}
}

// RequestVote is the RPC with which a candidate asks for this server's vote.
func (r *Raft) RequestVote(request VoteRequest, reply *VoteReply) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.observeTerm(request.Term)
	reply.Term = r.term
	mayVote := r.votedFor == "" || r.votedFor == request.Candidate
	if request.Term == r.term && mayVote && r.isUpToDate(request) {
		r.votedFor = request.Candidate
		r.persist()
		r.resetElectionTimer()
		reply.Granted = true
		log.Printf("votes for %s in term %d", request.Candidate, r.term)
	}
	return nil
}

// isUpToDate is the election restriction: the candidate's log must be at least as recent as this one.
func (r *Raft) isUpToDate(request VoteRequest) bool {
	if request.LastTerm != r.log.lastTerm() {
		return request.LastTerm > r.log.lastTerm()
	}
	return request.LastIndex >= r.log.lastIndex()
}

func (r *Raft) becomeLeader() {
	log.Printf("leads term %d; its log ends at index %d, term %d", r.term, r.log.lastIndex(), r.log.lastTerm())
	r.role = leader
	r.nextIndex, r.matchIndex = map[*peer]int{}, map[*peer]int{}
	for _, p := range r.peers {
		r.nextIndex[p] = r.log.lastIndex() + 1
	}
	go r.sendHeartbeats(r.term)
}
