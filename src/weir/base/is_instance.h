// Whether a type is a specialization of a class template: kIsInstance<T, std::optional>.
#pragma once

namespace weir {

template <typename T, template <typename...> class Template>
inline constexpr bool kIsInstance = false;
template <template <typename...> class Template, typename... Arguments>
inline constexpr bool kIsInstance<Template<Arguments...>, Template> = true;

}  // namespace weir
