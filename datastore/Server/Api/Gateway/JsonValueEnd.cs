// SPDX-License-Identifier: Apache-2.0

using System.Buffers;

namespace Raft.Server.Api.Gateway;

/// <summary>
/// Finds the end of a JSON object in a body that arrives in chunks. Each byte is scanned once, because reparsing the body for every chunk
/// would take quadratic time. The contents of the object are not validated.
/// </summary>
internal sealed class JsonValueEnd
{
    private int _depth;
    private bool _isInString;
    private bool _isEscaped;

    /// <summary>Number of bytes scanned so far in the current value, including leading whitespace.</summary>
    private long _seen;

    /// <summary>Whether the start of an object was found.</summary>
    public bool HasBegun => _depth > 0;

    /// <summary>Resumes scanning where the previous call stopped.</summary>
    /// <param name="rest">The part of the body that has not been consumed yet.</param>
    /// <param name="length">The length of the value in bytes, including leading whitespace.</param>
    /// <returns>Whether the complete value has arrived.</returns>
    /// <exception cref="InvalidDataException">The value is not an object.</exception>
    public bool TryFind(ReadOnlySequence<byte> rest, out long length)
    {
        foreach (var segment in rest.Slice(_seen))
        {
            foreach (var character in segment.Span)
            {
                _seen++;
                if (IsLast(character))
                {
                    (length, _seen) = (_seen, 0);
                    return true;
                }
            }
        }

        length = 0;
        return false;
    }

    private bool IsLast(byte character)
    {
        if (_isInString)
        {
            _isInString = _isEscaped || character != '"';
            _isEscaped = !_isEscaped && character == '\\';
            return false;
        }

        switch (character)
        {
            case (byte)'{' or (byte)'[' when _depth > 0 || character == '{':
                _depth++;
                return false;
            case (byte)'}' or (byte)']' when _depth > 0:
                return --_depth == 0;
            case (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n':
                return false;
            default:
                _isInString = character == '"';
                return HasBegun ? false : throw new InvalidDataException("expected a JSON object");
        }
    }
}
