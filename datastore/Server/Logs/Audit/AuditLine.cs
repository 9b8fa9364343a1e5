// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Grpc.Core;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Server.Limits;

namespace Raft.Server.Logs.Audit;

/// <summary>Formats the lines of the audit log; see <c>docs/reference/audit-log.md</c>.</summary>
internal static class AuditLine
{
    private static readonly JsonEncodedText[] Classes = LowerCaseNames<AuditClass>(), Results = LowerCaseNames<AuditResult>();

    [ThreadStatic]
    private static (ArrayBufferWriter<byte> Buffer, Utf8JsonWriter Json)? _scratch;

    public static string NameOf(AuditClass kind) => Classes[(int)kind].Value;

    /// <summary>Returns a line with its line break. It is valid until this thread formats the next one.</summary>
    /// <param name="writeRest">Adds further fields.</param>
    public static ReadOnlySpan<byte> Format(AuditEntry entry, string member, DateTimeOffset time, Action<Utf8JsonWriter>? writeRest = null)
    {
        var (buffer, json) = _scratch ??= CreateScratch();
        buffer.ResetWrittenCount();
        json.Reset();
        json.WriteStartObject();
        json.WriteString(Names.Audit, Classes[(int)entry.Class]);
        WriteTime(json, Names.Time, time);
        json.WriteString(Names.Member, member);
        WriteCaller(json, entry);
        json.WriteString(Names.Method, entry.Method);
        json.WriteString(Names.Result, Results[(int)entry.Result]);
        if (entry.Status.StatusCode != StatusCode.OK)
        {
            json.WriteString("code"u8, entry.Status.StatusCode.ToString());
            WriteText(json, "error"u8, entry.Status.Detail);
        }

        WriteEffect(json, entry);
        AuditedKeys.Write(json, entry);
        AuditedTarget.Write(json, entry);
        writeRest?.Invoke(json);
        json.WriteEndObject();
        json.Flush();
        buffer.Write("\n"u8);
        return buffer.WrittenSpan;
    }

    /// <summary>All times have the same length, so that they can be compared as text.</summary>
    public static void WriteTime(Utf8JsonWriter json, JsonEncodedText name, DateTimeOffset time)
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
        if (entry.Certificate is { } refused)
        {
            var address = refused.Address as IPEndPoint;
            WriteText(json, "certificate"u8, refused.Name);
            json.WriteString(Names.Address, Caller.NameOf(address?.Address));
            json.WriteNumber(Names.Port, address?.Port ?? 0);
        }

        if (entry.Caller is not { } caller)
            return;

        WriteText(json, "user"u8, entry.Proof.User);
        json.WriteString(Names.Auth, entry.Proof.Means);
        WriteText(json, "certificate"u8, entry.Proof.OtherCertificate);
        json.WriteString(Names.Address, caller.Host);
        json.WriteNumber(Names.Port, caller.Port);
    }

    private static void WriteEffect(Utf8JsonWriter json, AuditEntry entry)
    {
        if (entry.Revision > 0)
            json.WriteNumber(Names.Revision, entry.Revision);
        if (entry.HasChanged)
            json.WriteBoolean(Names.Changed, true);
        var deleted = entry.Revoked?.Count ?? ResponseFacts.CountDeleted(entry.Response);
        if (deleted > 0 || entry.Response is DeleteRangeResponse)
            json.WriteNumber("deleted"u8, deleted);
    }

    /// <summary>The default encoder would escape all letters outside ASCII, which people could then not search for.</summary>
    private static (ArrayBufferWriter<byte>, Utf8JsonWriter) CreateScratch()
    {
        var buffer = new ArrayBufferWriter<byte>();
        return (buffer, new(buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true }));
    }

    private static JsonEncodedText[] LowerCaseNames<T>()
        where T : struct, Enum => Array.ConvertAll(Enum.GetNames<T>(), static name => JsonEncodedText.Encode(name.ToLowerInvariant()));

    /// <summary>The fields of almost every line, encoded once.</summary>
    private static class Names
    {
        public static readonly JsonEncodedText Audit = JsonEncodedText.Encode("audit");
        public static readonly JsonEncodedText Time = JsonEncodedText.Encode("time");
        public static readonly JsonEncodedText Member = JsonEncodedText.Encode("member");
        public static readonly JsonEncodedText Method = JsonEncodedText.Encode("method");
        public static readonly JsonEncodedText Result = JsonEncodedText.Encode("result");
        public static readonly JsonEncodedText Auth = JsonEncodedText.Encode("auth");
        public static readonly JsonEncodedText Address = JsonEncodedText.Encode("address");
        public static readonly JsonEncodedText Port = JsonEncodedText.Encode("port");
        public static readonly JsonEncodedText Revision = JsonEncodedText.Encode("revision");
        public static readonly JsonEncodedText Changed = JsonEncodedText.Encode("changed");
    }
}
