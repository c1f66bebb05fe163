package enroll

import (
	"crypto/hmac"
	"crypto/sha256"
	"path/filepath"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// This file lets machines join with a secret that all of them know. Neither side sends it. The new machine
// proves that it knows the secret for this authority and its own key, so that the proof is of no use
// to others. The cluster proves the same for the certificate that it issues.

const methodShared = "enroll_shared"

// SharedInvitation returns an invitation to the cluster of an agent that has a secret as Options.Secret.
// Only Join can use it.
func SharedInvitation(addr, secret string) Invitation { return Invitation{Addr: addr, shared: secret} }

func joinProof(secret string, authority, request []byte, address string) []byte {
	return proof(secret, "join", string(authority), string(request), address)
}

func admissionProof(secret string, certificate []byte, members string) []byte {
	return proof(secret, "admission", string(certificate), members)
}

func proof(secret string, parts ...string) []byte {
	mac := hmac.New(sha256.New, []byte(secret))
	for _, part := range parts {
		mac.Write(mpack.AppendRaw(nil, part))
	}
	return mac.Sum(nil)[:partSize]
}

// checkProof returns an error unless a machine that wants to join knows the secret.
func (s *Service) checkProof(given, request []byte, address string) error {
	authority, err := cert.Read(filepath.Join(s.Certs.Dir(), cert.AuthorityFile))
	if err == nil && (s.Secret == "" || !hmac.Equal(given, joinProof(s.Secret, authority.Raw, request, address))) {
		err = outcome.WrongSecret
	}
	return err
}
