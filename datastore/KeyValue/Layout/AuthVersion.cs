// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;

namespace Raft.KeyValue.Layout;

/// <summary>Identifies a version of the auth state, so that a view can check whether the cached users and roles match its data.</summary>
/// <param name="IsEnabled">Whether authentication is enabled.</param>
/// <param name="Revision">The auth revision. It starts at 1, as in etcd.</param>
internal readonly record struct AuthVersion(bool IsEnabled, ulong Revision)
{
    public const int EncodedLength = 9;

    public static readonly AuthVersion Initial = new(false, 1);

    public AuthVersion Next => this with { Revision = Revision + 1 };

    public void Encode(Span<byte> target)
    {
        target[0] = IsEnabled ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteUInt64BigEndian(target[1..], Revision);
    }

    public static AuthVersion Decode(ReadOnlySpan<byte> record) => new(record[0] != 0, BinaryPrimitives.ReadUInt64BigEndian(record[1..]));
}
