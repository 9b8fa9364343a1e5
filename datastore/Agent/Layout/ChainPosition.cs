// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.Layout;

/// <summary>A log entry, and a hash that covers all entries from the start of the chain up to and including it.</summary>
/// <remarks>The hash advances with each entry, so it does not depend on how an archiver divides the log into segments.</remarks>
/// <param name="Chain">Index of the first entry of the chain, which identifies the chain.</param>
internal sealed record ChainPosition(ulong Chain, ulong Index, ulong Term, string Hash)
{
    /// <summary>Returns the position before the first entry of a new chain.</summary>
    public static ChainPosition Begin(ClusterLocation cluster, ulong firstIndex, ulong previousTerm)
    {
        var seed = SHA256.HashData(Encoding.UTF8.GetBytes(ObjectNames.GetChainPrefix(cluster, firstIndex)));
        return new ChainPosition(firstIndex, firstIndex - 1, previousTerm, Convert.ToHexStringLower(seed));
    }

    public ChainPosition Advance(IEnumerable<RaftEntry> entries)
    {
        using var sha256 = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (index, term, hash) = (Index, Term, Convert.FromHexString(Hash));
        Span<byte> header = stackalloc byte[20];
        foreach (var entry in entries)
        {
            (index, term) = (entry.Index, entry.Term);
            BinaryPrimitives.WriteUInt64LittleEndian(header, index);
            BinaryPrimitives.WriteUInt64LittleEndian(header[8..], term);
            BinaryPrimitives.WriteUInt32LittleEndian(header[16..], entry.Kind);
            sha256.AppendData(hash);
            sha256.AppendData(header);
            sha256.AppendData(entry.Data.Span);
            sha256.GetHashAndReset(hash);
        }

        return new ChainPosition(Chain, index, term, Convert.ToHexStringLower(hash));
    }
}
