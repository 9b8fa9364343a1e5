// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;

namespace Raft.Agent.Stores.Encryption;

/// <summary>The start of an encrypted object: <c>RAFTENC</c>, version (1 byte), key ID (8), salt (32) and checksum (4).</summary>
/// <remarks>
/// The checksum distinguishes a damaged header from one with an unknown key or version. The object's key is derived from the
/// header, so the chunks fail authentication if the header has been modified.
/// </remarks>
internal static class EncryptionHeader
{
    public const int Bytes = ChecksumOffset + ChecksumBytes;
    public const int KeyIdBytes = 8;

    private const byte Version = 1;
    private const int VersionOffset = 7;
    private const int KeyIdOffset = VersionOffset + 1;
    private const int SaltOffset = KeyIdOffset + KeyIdBytes;
    private const int ChecksumOffset = SaltOffset + 32;
    private const int ChecksumBytes = 4;

    private static ReadOnlySpan<byte> Magic => "RAFTENC"u8;

    public static byte[] Create(string keyId)
    {
        byte[] fields =
            [.. Magic, Version, .. Convert.FromHexString(keyId), .. RandomNumberGenerator.GetBytes(ChecksumOffset - SaltOffset)];
        return [.. fields, .. GetChecksum(fields)];
    }

    /// <summary>Returns null if the bytes do not start with an intact header.</summary>
    public static string? ReadKeyId(ReadOnlySpan<byte> header) =>
        header.Length >= Bytes && header.StartsWith(Magic) && header[ChecksumOffset..].StartsWith(GetChecksum(header[..ChecksumOffset]))
            ? Convert.ToHexStringLower(header[KeyIdOffset..SaltOffset])
            : null;

    public static bool IsTooNew(ReadOnlySpan<byte> header) => header[VersionOffset] > Version;

    private static byte[] GetChecksum(ReadOnlySpan<byte> fields) => SHA256.HashData(fields)[..ChecksumBytes];
}
