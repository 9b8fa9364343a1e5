// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Raft.Server.Api.Gateway;

/// <summary>
/// A request in the JSON format of etcd's gateway. It may use .proto or camelCase field names, quoted or unquoted numbers, and any base64
/// variant. Unknown fields are ignored.
/// </summary>
internal sealed class JsonRequest
{
    /// <summary>
    /// Maximum number of digits in an unquoted integer that the parser reads exactly. Longer integers can lose precision, because they are
    /// parsed as floating-point numbers.
    /// </summary>
    private const int ExactDigits = 15;

    private static readonly JsonParser Parser = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));

    /// <summary>Rejects duplicate property names, as etcd does. Each of the 32 permitted nested transactions takes three levels.</summary>
    private static readonly JsonDocumentOptions WithoutDuplicates = new() { AllowDuplicateProperties = false, MaxDepth = 128 };

    /// <summary>The characters that must be normalized before base64 is decoded: the URL-safe characters and line breaks.</summary>
    private static readonly SearchValues<char> OtherBase64 = SearchValues.Create("-_\r\n");

    /// <summary>The decoded keys and values. They bypass the protobuf parser, which needs more than ten times their size.</summary>
    private readonly List<byte[]> _values = [];

    public JsonRequest(ReadOnlySequence<byte> json, MessageDescriptor type)
    {
        using var document = JsonDocument.Parse(json, WithoutDuplicates);
        var written = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(written))
        {
            Write(document.RootElement, field: null, type, writer);
        }

        Text = Encoding.UTF8.GetString(written.WrittenSpan);
    }

    /// <summary>The form that the protobuf parser accepts, with an index in place of each key and value.</summary>
    public string Text { get; }

    public static RpcException Invalid(string message) => new(new Status(StatusCode.InvalidArgument, message));

    /// <summary>Creates the message, which takes over the keys and values. Call it once.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the JSON does not describe a message of this type.</exception>
    public IMessage ToMessage(MessageDescriptor type)
    {
        try
        {
            var message = Parser.Parse(Text, type);
            InsertValues(message);
            _values.Clear();
            return message;
        }
        catch (Exception error)
            when (error is InvalidProtocolBufferException or InvalidJsonException or FormatException or InvalidOperationException)
        {
            throw Invalid(error.Message);
        }
    }

    private void InsertValues(IMessage message)
    {
        foreach (var field in message.Descriptor.Fields.InFieldNumberOrder())
        {
            switch (field.Accessor.GetValue(message))
            {
                case ByteString { IsEmpty: false } index:
                    field.Accessor.SetValue(message, UnsafeByteOperations.UnsafeWrap(_values[BitConverter.ToInt32(index.Span)]));
                    break;
                case IMessage inner:
                    InsertValues(inner);
                    break;
                case IEnumerable<IMessage> items:
                    items.ToList().ForEach(InsertValues);
                    break;
            }
        }
    }

    /// <param name="element">The value to write.</param>
    /// <param name="field">
    /// The field that contains the value, or null for the top-level message and for values within unknown fields.
    /// </param>
    /// <param name="type">The message type if the value is an object, or null if the type is unknown.</param>
    /// <param name="writer">Receives the value.</param>
    private void Write(JsonElement element, FieldDescriptor? field, MessageDescriptor? type, Utf8JsonWriter writer)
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
            case JsonValueKind.String when field is { FieldType: FieldType.Bytes, IsRepeated: false }:
                writer.WriteBase64StringValue(BitConverter.GetBytes(_values.Count));
                _values.Add(element.TryGetBytesFromBase64(out var bytes)
                    ? bytes
                    : Convert.FromBase64String(StandardBase64(element.GetString()!)));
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
}
