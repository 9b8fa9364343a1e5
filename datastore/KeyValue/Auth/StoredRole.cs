// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Auth;

/// <summary>A role together with its encoded <see cref="RoleRecord"/>. Immutable.</summary>
/// <remarks>
/// Each change rewrites the whole record. A message is encoded as the concatenation of its fields, so a change encodes only one permission
/// and copies the bytes of the others. That is many times faster than encoding them again.
/// </remarks>
internal sealed class StoredRole
{
    /// <summary>The number of bytes that each permission takes in the record.</summary>
    private readonly ImmutableArray<int> _lengths;

    public StoredRole(RoleRecord record)
        : this(record.Name, [.. record.Permissions], [.. record.Permissions.Select(static one => Encode(one).Length)], record.ToByteArray())
    {
    }

    private StoredRole(string name, ImmutableArray<Permission> permissions, ImmutableArray<int> lengths, ReadOnlyMemory<byte> record) =>
        (Name, Permissions, _lengths, Record) = (name, permissions, lengths, record);

    public string Name { get; }

    public ImmutableArray<Permission> Permissions { get; }

    public ReadOnlyMemory<byte> Record { get; }

    /// <summary>Adds a permission, or changes the type of the permission for exactly the same range.</summary>
    public StoredRole With(Permission permission)
    {
        var index = IndexOf(permission.Key, permission.RangeEnd);
        if (index < 0)
            return Insert(InsertionIndex(permission.Key), permission.Clone());
        var changed = new Permission(Permissions[index]) { PermType = permission.PermType };
        return RemoveAt(index).Insert(index, changed);
    }

    /// <summary>Removes the permission for exactly this range. Returns null if there is none.</summary>
    public StoredRole? Without(ByteString key, ByteString rangeEnd)
    {
        var index = IndexOf(key, rangeEnd);
        return index < 0 ? null : RemoveAt(index);
    }

    private static byte[] Encode(Permission permission) => new RoleRecord { Permissions = { permission } }.ToByteArray();

    private StoredRole Insert(int index, Permission permission)
    {
        var field = Encode(permission);
        var offset = OffsetOf(index);
        byte[] record = [.. Record.Span[..offset], .. field, .. Record.Span[offset..]];
        return new(Name, Permissions.Insert(index, permission), _lengths.Insert(index, field.Length), record);
    }

    private StoredRole RemoveAt(int index)
    {
        var start = OffsetOf(index);
        var end = start + _lengths[index];
        byte[] record = [.. Record.Span[..start], .. Record.Span[end..]];
        return new(Name, Permissions.RemoveAt(index), _lengths.RemoveAt(index), record);
    }

    private int OffsetOf(int index)
    {
        var offset = new RoleRecord { Name = Name }.CalculateSize();
        foreach (var length in _lengths.AsSpan(0, index))
            offset += length;
        return offset;
    }

    /// <summary>A binary search could give a log entry another result, because an import keeps the order of its snapshot.</summary>
    private int IndexOf(ByteString key, ByteString rangeEnd)
    {
        for (var i = 0; i < Permissions.Length; i++)
        {
            if (Permissions[i].Key.Equals(key) && Permissions[i].RangeEnd.Equals(rangeEnd))
                return i;
        }

        return -1;
    }

    private int InsertionIndex(ByteString key)
    {
        var index = Permissions.Length;
        while (index > 0 && Permissions[index - 1].Key.Span.SequenceCompareTo(key.Span) > 0)
            index--;
        return index;
    }
}
