// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Grpc.Core;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Server.Rpc;

namespace Raft.Server.Auditing;

/// <summary>Formats the lines of the audit log; see <c>docs/reference/audit-log.md</c>.</summary>
internal static class AuditLine
{
    private static readonly string[] Classes = LowerCaseNames<AuditClass>(), Results = LowerCaseNames<AuditResult>();

    [ThreadStatic]
    private static (ArrayBufferWriter<byte> Buffer, Utf8JsonWriter Json)? _scratch;

    public static string NameOf(AuditClass kind) => Classes[(int)kind];

    /// <summary>Returns a line with its line break.</summary>
    /// <param name="writeRest">Adds further fields.</param>
    public static byte[] Format(AuditEntry entry, string member, DateTimeOffset time, Action<Utf8JsonWriter>? writeRest = null)
    {
        var (buffer, json) = _scratch ??= CreateScratch();
        buffer.ResetWrittenCount();
        json.Reset();
        json.WriteStartObject();
        json.WriteString("audit"u8, NameOf(entry.Class));
        WriteTime(json, "time"u8, time);
        json.WriteString("member"u8, member);
        WriteCaller(json, entry);
        WriteMethod(json, entry);
        json.WriteString("result"u8, Results[(int)entry.Result]);
        if (entry.Status.StatusCode != StatusCode.OK)
        {
            json.WriteString("code"u8, entry.Status.StatusCode.ToString());
            WriteText(json, "error"u8, entry.Status.Detail);
        }

        WriteEffect(json, entry);
        AuditedKeys.Write(json, entry);
        AuditedTarget.Write(json, entry.Request, entry.Response);
        writeRest?.Invoke(json);
        json.WriteEndObject();
        json.Flush();
        return [.. buffer.WrittenSpan, (byte)'\n'];
    }

    /// <summary>All times have the same length, so that they can be compared as text.</summary>
    public static void WriteTime(Utf8JsonWriter json, ReadOnlySpan<byte> name, DateTimeOffset time)
    {
        Span<byte> text = stackalloc byte[32];
        time.UtcDateTime.TryFormat(text, out var length, "O", CultureInfo.InvariantCulture);
        json.WriteString(name, text[..length]);
    }

    /// <summary>Writes a name, unless it is empty.</summary>
    public static void WriteText(Utf8JsonWriter json, ReadOnlySpan<byte> name, string? text)
    {
        if (text is { Length: > 0 })
            WriteText(json, name, Encoding.UTF8.GetBytes(text));
    }

    public static void WriteText(Utf8JsonWriter json, ReadOnlySpan<byte> name, ReadOnlySpan<byte> bytes)
    {
        if (AuditText.IsPlain(bytes))
            json.WriteString(name, bytes);
        else
            json.WriteString(name, AuditText.Of(bytes));
    }

    /// <summary>Writes the ID of a lease, a member or a cluster as etcdctl does, unless it is 0.</summary>
    public static void WriteId(Utf8JsonWriter json, ReadOnlySpan<byte> name, ulong id)
    {
        if (id != 0)
            json.WriteString(name, id.ToString("x16", CultureInfo.InvariantCulture));
    }

    private static void WriteCaller(Utf8JsonWriter json, AuditEntry entry)
    {
        if (entry.Caller is not { } caller)
            return;

        WriteText(json, "user"u8, entry.Proof.User);
        json.WriteString("auth"u8, entry.Proof.Means);
        WriteText(json, "certificate"u8, entry.Proof.OtherCertificate);
        json.WriteString("address"u8, caller.Host);
        json.WriteNumber("port"u8, caller.Port);
    }

    private static void WriteMethod(Utf8JsonWriter json, AuditEntry entry)
    {
        json.WritePropertyName("method"u8);
        json.WriteStringValueSegment(entry.Service.AsSpan(entry.Service.LastIndexOf('.') + 1), isFinalSegment: false);
        json.WriteStringValueSegment("/", isFinalSegment: false);
        json.WriteStringValueSegment(entry.Method, isFinalSegment: true);
    }

    private static void WriteEffect(Utf8JsonWriter json, AuditEntry entry)
    {
        if (entry.Revision > 0)
            json.WriteNumber("revision"u8, entry.Revision);
        if (entry.HasChanged)
            json.WriteBoolean("changed"u8, true);
        var deleted = entry.Revoked?.Count ?? ResponseFacts.CountDeleted(entry.Response);
        if (deleted > 0 || entry.Response is DeleteRangeResponse)
            json.WriteNumber("deleted"u8, deleted);
    }

    /// <summary>The default encoder would escape all letters outside ASCII, which people could then not search for.</summary>
    private static (ArrayBufferWriter<byte>, Utf8JsonWriter) CreateScratch()
    {
        var buffer = new ArrayBufferWriter<byte>();
        return (buffer, new(buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }));
    }

    private static string[] LowerCaseNames<T>()
        where T : struct, Enum => Array.ConvertAll(Enum.GetNames<T>(), static name => name.ToLowerInvariant());
}
