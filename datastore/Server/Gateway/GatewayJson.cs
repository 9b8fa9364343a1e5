// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Raft.Server.Admission;

namespace Raft.Server.Gateway;

/// <summary>
/// Reads and writes the JSON format of etcd's gateway. Responses use the field names of the .proto files, strings for 64-bit numbers and
/// base64 for bytes, and omit fields that are not set. Requests may use .proto or camelCase field names, quoted or unquoted numbers, and
/// any base64 variant. Unknown fields are ignored.
/// </summary>
internal static class GatewayJson
{
    /// <summary>
    /// Maximum number of digits in an unquoted integer that the parser reads exactly. Longer integers can lose precision, because they are
    /// parsed as floating-point numbers.
    /// </summary>
    private const int ExactDigits = 15;

    private static readonly JsonParser Parser = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));

    /// <summary>Rejects duplicate property names, as etcd does.</summary>
    private static readonly JsonDocumentOptions WithoutDuplicates = new() { AllowDuplicateProperties = false };

    private static readonly JsonFormatter Formatter = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    /// <summary>The characters that must be normalized before base64 is decoded: the URL-safe characters and line breaks.</summary>
    private static readonly SearchValues<char> OtherBase64 = SearchValues.Create("-_\r\n");

    private static readonly JsonWriterOptions WithoutSpaces = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Formats a message without whitespace, as etcd does. The Google.Protobuf formatter always inserts spaces.</summary>
    public static string Format(IMessage message)
    {
        using var spaced = JsonDocument.Parse(Formatter.Format(message));
        var compact = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(compact, WithoutSpaces))
        {
            spaced.WriteTo(writer);
        }

        return Encoding.UTF8.GetString(compact.WrittenSpan);
    }

    /// <exception cref="RpcException">INVALID_ARGUMENT: the JSON does not describe a message of this type.</exception>
    public static IMessage Parse(string json, MessageDescriptor type)
    {
        try
        {
            return Parser.Parse(json, type);
        }
        catch (Exception error)
            when (error is InvalidProtocolBufferException or InvalidJsonException or FormatException or InvalidOperationException)
        {
            throw Invalid(error.Message);
        }
    }

    /// <summary>Reads the JSON objects of a body one at a time, in the form that <see cref="Parse"/> expects.</summary>
    /// <param name="type">The message type of each object.</param>
    /// <param name="bytesMax">The maximum size of one object, in bytes.</param>
    /// <exception cref="RpcException">
    /// INVALID_ARGUMENT: the body is not valid JSON. RESOURCE_EXHAUSTED: an object is too large, or the server does not have enough memory
    /// for it. DEADLINE_EXCEEDED: the body did not arrive in time.
    /// </exception>
    public static async IAsyncEnumerable<string> ReadValuesAsync(RequestBodyReader body, MessageDescriptor type, int bytesMax)
    {
        var end = new JsonValueEnd();
        while (await body.TryReadAsync())
        {
            var rest = body.Buffer;
            while (TryTake(ref rest, end, type, body.IsCompleted) is { } value)
            {
                yield return value;
            }

            if (rest.Length > bytesMax)
            {
                throw new RpcException(
                    new Status(StatusCode.ResourceExhausted, $"raftserver: the request exceeds the maximum size of {bytesMax} bytes"));
            }

            body.AdvanceTo(rest.Start);
            if (body.IsCompleted)
            {
                yield break;
            }
        }

        throw new RpcException(body.Rejection);
    }

    private static string? TryTake(ref ReadOnlySequence<byte> rest, JsonValueEnd end, MessageDescriptor type, bool isAll)
    {
        try
        {
            if (!end.TryFind(rest, out var length))
            {
                // If the body ends inside an object, parse the object anyway so that the parser produces the error message.
                return isAll && end.HasBegun ? Normalize(rest, type) : null;
            }

            var value = Normalize(rest.Slice(0, length), type);
            rest = rest.Slice(length);
            return value;
        }
        catch (Exception error) when (error is JsonException or InvalidDataException or InvalidOperationException)
        {
            // GetString throws an InvalidOperationException for an unpaired surrogate.
            throw Invalid(error.Message);
        }
    }

    /// <summary>Converts a JSON object to the form that the Google.Protobuf parser accepts.</summary>
    private static string Normalize(ReadOnlySequence<byte> value, MessageDescriptor type)
    {
        using var document = JsonDocument.Parse(value, WithoutDuplicates);
        using var written = new MemoryStream();
        using (var writer = new Utf8JsonWriter(written))
        {
            Write(document.RootElement, field: null, type, writer);
        }

        return Encoding.UTF8.GetString(written.GetBuffer(), 0, (int)written.Length);
    }

    /// <param name="element">The value to write.</param>
    /// <param name="field">
    /// The field that contains the value, or null for the top-level message and for values within unknown fields.
    /// </param>
    /// <param name="type">The message type if the value is an object, or null if the type is unknown.</param>
    /// <param name="writer">Receives the value.</param>
    private static void Write(JsonElement element, FieldDescriptor? field, MessageDescriptor? type, Utf8JsonWriter writer)
    {
        switch (element.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteStartObject();
                foreach (var property in element.EnumerateObject())
                {
                    writer.WritePropertyName(property.Name);
                    var inner = type is null ? null : Find(type, property.Name);
                    Write(property.Value, inner, inner?.FieldType == FieldType.Message ? inner.MessageType : null, writer);
                }

                writer.WriteEndObject();
                break;
            case JsonValueKind.Array:
                writer.WriteStartArray();
                foreach (var item in element.EnumerateArray())
                {
                    Write(item, field, type, writer);
                }

                writer.WriteEndArray();
                break;
            case JsonValueKind.Number when element.GetRawText() is { Length: > ExactDigits } digits:
                writer.WriteStringValue(digits);
                break;
            case JsonValueKind.String when field?.FieldType == FieldType.Bytes:
                writer.WriteStringValue(StandardBase64(element.GetString()!));
                break;
            default:
                element.WriteTo(writer);
                break;
        }
    }

    private static FieldDescriptor? Find(MessageDescriptor type, string name) =>
        type.FindFieldByName(name) ?? type.Fields.InFieldNumberOrder().FirstOrDefault(field => field.JsonName == name);

    /// <summary>Converts URL-safe base64 (RFC 4648, section 5) to the standard form, and adds omitted padding.</summary>
    private static string StandardBase64(string text)
    {
        if (text.AsSpan().ContainsAny(OtherBase64))
        {
            text = text.Replace('-', '+').Replace('_', '/').ReplaceLineEndings("");
        }

        return (text.Length % 4) switch { 0 => text, var rest => text + "===="[rest..] };
    }

    private static RpcException Invalid(string message) => new(new Status(StatusCode.InvalidArgument, message));
}
