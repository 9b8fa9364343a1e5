// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Google.Protobuf.Collections;
using Google.Protobuf.Reflection;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Comparison;

/// <summary>
/// Translates between placeholders and server-specific values, such as assigned IDs. It resolves placeholders in requests and restores them
/// in responses, so that the responses of the two servers can be compared.
/// </summary>
internal sealed class Normalizer
{
    /// <summary>The leases from all sequences. Old leases are kept because watchers may receive events from earlier sequences.</summary>
    private readonly List<long> _leases = [];
    private int _earlierLeases;
    private ulong _member;

    /// <summary>Sets the member ID, which every response header contains.</summary>
    public void SetMember(ulong id) => _member = id;

    /// <summary>Starts the next sequence and resets the lease numbering.</summary>
    public void StartSequence() => _earlierLeases = _leases.Count;

    /// <summary>Returns a copy of a request in which the placeholders are replaced.</summary>
    public T Resolve<T>(T request, long now)
        where T : IMessage
    {
        var copy = MessageFields.Copy(request);
        MessageFields.Rewrite(copy, (_, value) => value switch
        {
            long number when Placeholders.IsRevision(number, out var offset) => Math.Max(0, now + offset),
            long number when Placeholders.IsLease(number) => LeaseOf(number),
            Placeholders.OwnMember => _member,
            _ => value,
        });
        return (T)copy;
    }

    /// <summary>Masks the response values that always differ between servers.</summary>
    public void Hide(IMessage request, IMessage response)
    {
        if (response is LeaseGrantResponse grant && request is LeaseGrantRequest { ID: 0 }) _leases.Add(grant.ID);
        HideIds(response);
        switch (response)
        {
            case MemberListResponse list:
                foreach (var member in list.Members) Hide(member);
                break;
            case StatusResponse status:
                Hide(status);
                break;
            case HashKVResponse hash:
                (hash.Hash, hash.HashRevision, hash.CompactRevision) = (0, 0, 0);
                break;
            case HashResponse hash:
                hash.Hash = 0;
                break;
            case LeaseLeasesResponse leases:
                Sort(leases);
                break;
            case LeaseTimeToLiveResponse { Keys.Count: > 0 } lease:
                Sort(lease.Keys);
                break;
            case AuthenticateResponse authenticated:
                authenticated.Token = "";
                break;
        }
    }

    /// <summary>Masks only the IDs in a response.</summary>
    public void HideIds(IMessage response) => MessageFields.Rewrite(response, HideField);

    private object HideField(FieldDescriptor field, object value)
    {
        if (field.ContainingType == ResponseHeader.Descriptor && field.Name is "cluster_id" or "member_id" or "raft_term") return 0UL;
        return value switch
        {
            ulong number when number == _member => Placeholders.OwnMember,
            long number when field.Name is "lease" or "ID" && _leases.IndexOf(number) is var slot and >= 0 =>
                Placeholders.Lease(slot - _earlierLeases),
            _ => value,
        };
    }

    private long LeaseOf(long symbol)
    {
        for (var slot = _earlierLeases; slot < _leases.Count; slot++)
            if (Placeholders.Lease(slot - _earlierLeases) == symbol) return _leases[slot];
        return 8; // The lease was not granted. This ID does not exist on either server.
    }

    private static void Hide(Member member)
    {
        member.Name = "";
        member.PeerURLs.Clear();
        member.ClientURLs.Clear();
    }

    private void Hide(StatusResponse status)
    {
        (status.Version, status.StorageVersion, status.DowngradeInfo) = ("", "", null);
        (status.DbSize, status.DbSizeInUse, status.DbSizeQuota) = (0, 0, 0);
        (status.RaftIndex, status.RaftTerm, status.RaftAppliedIndex) = (0, 0, 0);
        if (status.Leader is not 0 and not Placeholders.OwnMember) status.Leader = Placeholders.NoMember;
        for (var i = 0; i < status.Errors.Count; i++) status.Errors[i] = status.Errors[i].Replace(
            $"{_member}", "own", StringComparison.Ordinal);
    }

    /// <summary>Sorts the keys, because etcd returns them in random order.</summary>
    private static void Sort(RepeatedField<ByteString> keys)
    {
        var sorted = keys.Order(Comparer<ByteString>.Create((left, right) => left.Span.SequenceCompareTo(right.Span))).ToList();
        keys.Clear();
        keys.AddRange(sorted);
    }

    /// <summary>Sorts the leases by ID, because etcd orders them by remaining TTL and breaks ties randomly.</summary>
    private static void Sort(LeaseLeasesResponse response)
    {
        var sorted = response.Leases.OrderBy(lease => lease.ID).ToList();
        response.Leases.Clear();
        response.Leases.AddRange(sorted);
    }
}
