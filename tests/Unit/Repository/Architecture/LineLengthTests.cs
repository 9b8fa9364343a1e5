// SPDX-License-Identifier: Apache-2.0

namespace Raft.Architecture.Tests;

public sealed class LineLengthTests
{
    /// <summary>The value of <c>max_line_length</c> in .editorconfig, which the compiler does not check.</summary>
    private const int ColumnsMax = 140;

    /// <summary>Lower these limits when you shorten lines; never raise them.</summary>
    [Theory]
    [InlineData("datastore", 0)]
    [InlineData("operator", 40)]
    [InlineData("tests", 150)]
    public void The_number_of_long_lines_does_not_grow(string folder, int known)
    {
        var lines =
            from file in SourceTree.Sources(folder)
            from line in File.ReadLines(file.FullName).Select(static (text, index) => (text.Length, Number: index + 1))
            where line.Length > ColumnsMax
            select $"{SourceTree.PathOf(file)}:{line.Number}";

        var found = lines.ToList();

        Assert.True(
            found.Count <= known,
            $"{found.Count} lines have more than {ColumnsMax} columns, but only {known} are known:\n{string.Join('\n', found)}");
    }
}
