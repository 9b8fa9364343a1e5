// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text;

namespace Raft.Operator.Effects.Access;

/// <summary>
/// The passwords that one cluster is known to have, so that an idle cluster hashes none. Each change to users or roles raises the auth
/// revision by one. Any other revision than the expected one means that another client has made a change, possibly to a password.
/// </summary>
internal sealed class ConfirmedPasswords
{
    private readonly Dictionary<string, string> _digests = [];
    private readonly Dictionary<string, string> _unpublished = [];
    private (ulong ClusterId, ulong Revision) _expected;

    public void Observe(ulong clusterId, ulong revision)
    {
        if (_expected != (clusterId, revision))
            _digests.Clear();
        _expected = (clusterId, revision);
    }

    public void CountOwnChange() => _expected.Revision++;

    public void Add(string user, string password) => _digests[user] = Digest(password);

    public void Remove(string user) => _digests.Remove(user);

    public bool Contains(string user, string password) => _digests.GetValueOrDefault(user) == Digest(password);

    /// <summary>Returns the same new password until it is published, so that an unwritable Secret causes no further changes.</summary>
    public string Generate(string resourceUid) =>
        _unpublished.TryGetValue(resourceUid, out var known) ? known : _unpublished[resourceUid] = RandomNumberGenerator.GetHexString(40);

    public void MarkPublished(string resourceUid) => _unpublished.Remove(resourceUid);

    private static string Digest(string password) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(password)));
}
